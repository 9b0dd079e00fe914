import type { JSX } from 'preact'
import { Arguments } from '../../parts/facts.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import type { Column } from '../../parts/list/column.ts'
import { nameColumn, textColumn } from '../../parts/list/common-columns.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Code } from '../../parts/name.tsx'
import { address } from '../../state/address-bar.ts'
import type { Policy } from '../../state/api-types.ts'
import { isAdministrator, isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { usePolicyUsage } from './followers.ts'
import { confirmDeletePolicy, PolicyForm, type PolicyKind } from './policy-form.tsx'

function columns(
  kind: PolicyKind,
  isChangeable: boolean,
  followers: (policy: Policy) => string,
): readonly Column<Policy>[] {
  const kindInUrl = kind === 'operator-policies' ? 'operator' : undefined
  const all: readonly Column<Policy>[] = [
    nameColumn(({ vhost, name }) => hashOf(['policies', vhost, name], { kind: kindInUrl }), {
      fields: ['name', 'vhost'],
    }),
    textColumn('vhost', 'Vhost'),
    textColumn('pattern', 'Pattern', { isMain: true, cell: ({ pattern }) => <Code text={pattern} /> }),
    textColumn('apply-to', 'Apply to', { id: 'to' }),
    {
      id: 'definition',
      title: 'Definition',
      fields: ['definition'],
      cell: ({ definition }) => <Arguments table={definition} />,
      text: ({ definition }) => JSON.stringify(definition),
    },
    { id: 'followers', title: 'In effect for', cell: followers, text: followers },
    textColumn('priority', 'Priority', { isNumber: true, isMain: true, text: ({ priority }) => priority }),
    {
      id: 'delete',
      title: '',
      cell: (policy) => (
        <button type="button" class="plain small" onClick={() => confirmDeletePolicy(kind, policy)}>
          Delete
        </button>
      ),
    },
  ]
  return all.filter(({ id }) => id !== 'delete' || isChangeable)
}

export function PoliciesPage(): JSX.Element {
  const kind: PolicyKind = address.value.query['kind'] === 'operator' ? 'operator-policies' : 'policies'
  const isOperators = kind === 'operator-policies'
  const isChangeable = isOperators ? isAdministrator.value : isPolicymaker.value
  const followers = usePolicyUsage(kind)
  return (
    <>
      <nav class="tabs" aria-label="Policy type">
        <a href={hashOf(['policies'])} aria-current={isOperators ? undefined : 'page'}>
          Policies
        </a>
        <a href={hashOf(['policies'], { kind: 'operator' })} aria-current={isOperators ? 'page' : undefined}>
          Operator policies
        </a>
      </nav>
      <ListPage<Policy>
        noun="policy"
        plural="policies"
        title={isOperators ? 'Operator policies' : 'Policies'}
        path={vhostPath(kind)}
        sort="-priority"
        columns={columns(kind, isChangeable, followers)}
        keyOf={({ vhost, name }) => `${vhost} ${name}`}
        nameOf={({ name, pattern }) => `${name} ${pattern}`}
        filters={<VhostChoice />}
        actions={isChangeable ? <FormLink form="add">Add a policy</FormLink> : null}
        empty={<p>No policies. A policy applies settings to all queues and exchanges whose names match its pattern.</p>}
      />
      {openForm() === 'add' && isChangeable ? <PolicyForm kind={kind} policy={undefined} /> : null}
    </>
  )
}
