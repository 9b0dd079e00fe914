/** The policy list and a policy’s page. */

import type { ObjectName, Policy, Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { FormLink, FormSlot, openForm } from '../../parts/form/form.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, nameColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Code, ObjectLink } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { address, go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator, isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { counted, UNKNOWN } from '../../text/amounts.ts'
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
        dependsOn={['vhosts']}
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
      <FormSlot form="add" isAllowed={isChangeable}>
        <PolicyForm kind={kind} policy={undefined} />
      </FormSlot>
    </>
  )
}

const LISTED_MAX = 100

export function PolicyPage({ vhost, name }: ObjectName): JSX.Element {
  const kind: PolicyKind = address.value.query['kind'] === 'operator' ? 'operator-policies' : 'policies'
  const { value: policy, error } = useLive<Policy>(withQuery(apiPath(kind, vhost, name), { include_origin: 'true' }))
  const isChangeable = kind === 'policies' ? isPolicymaker.value : isAdministrator.value
  const list = hashOf(['policies'], { kind: address.value.query['kind'] })
  return (
    <>
      <PageHead
        above={['Policies', list]}
        name={name}
        actions={
          policy === undefined || !isChangeable ? null : (
            <>
              <FormLink form="change">Edit</FormLink>
              <button type="button" class="danger" onClick={() => confirmDeletePolicy(kind, policy, () => go(list))}>
                Delete
              </button>
            </>
          )
        }
      />
      <LoadState value={policy} error={error} what={`policy ${name}`} name={name} />
      {policy === undefined ? null : (
        <div class="columns">
          <Section title="Policy">
            <Facts
              facts={[
                ['Pattern', <Code key="p" text={policy.pattern} />],
                ['Apply to', policy['apply-to']],
                ['Priority', policy.priority],
                ['Definition', <Arguments key="a" table={policy.definition} />],
                ...originFacts(policy),
              ]}
            />
          </Section>
          <Section title="Queues using this policy">
            <PolicyQueues kind={kind} policy={policy} />
          </Section>
        </div>
      )}
      {openForm() === 'change' && policy !== undefined && isChangeable ? (
        <PolicyForm kind={kind} policy={policy} />
      ) : null}
    </>
  )
}

function originFacts({ origin }: Policy): (readonly [string, string])[] {
  const version = origin?.['rabbitmq_version']
  const facts: (readonly [string, string])[] = []
  if (version !== undefined) facts.push(['Origin', `Imported from RabbitMQ ${version}, and keeps its meaning there`])
  if (origin?.['classic_queues'] === true)
    facts.push(['Classic queues', 'Included, because the keys that would exclude them were added after the import'])
  if (origin?.['foreign_nodes'] === true)
    facts.push(['Mirrors', 'ha-params names nodes of another cluster, so only their number counts'])
  return facts
}

function PolicyQueues({
  kind,
  policy: { vhost, name },
}: {
  readonly kind: PolicyKind
  readonly policy: Policy
}): JSX.Element {
  const path = withQuery(apiPath('queues', vhost), policyUsageQuery(kind, 'name'))
  const { value: queues, error } = useLive<readonly Queue[]>(path, false)
  if (queues === undefined) return <LoadState value={queues} error={error} what="queues" />
  const field = kind === 'policies' ? 'policy' : 'operator_policy'
  const found = queues.filter((queue) => queue[field] === name)
  if (found.length === 0) return <p class="quiet">None.</p>
  return (
    <>
      <p class="quiet">{counted(found.length, 'queue')}</p>
      <ul class="names">
        {found.slice(0, LISTED_MAX).map((queue) => (
          <li key={queue.name}>
            <ObjectLink to={hashOf(['queues', vhost, queue.name])} name={queue.name} />
          </li>
        ))}
      </ul>
    </>
  )
}

type PolicyTarget = Pick<Queue, 'vhost' | 'policy' | 'operator_policy'>

/** The list is faster without statistics, but then omits operator policies. */
function policyUsageQuery(kind: PolicyKind, column: string): Readonly<Record<string, string | boolean>> {
  return kind === 'policies'
    ? { disable_stats: true, columns: `${column},policy` }
    : { columns: `${column},operator_policy` }
}

/**
 * Returns a function that formats how many objects use a policy, such as `2 queues, 1 exchange`. The requests list all
 * queues and exchanges, so they are not polled.
 */
function usePolicyUsage(kind: PolicyKind): (policy: Policy) => string {
  const field = kind === 'policies' ? 'policy' : 'operator_policy'
  const query = policyUsageQuery(kind, 'vhost')
  const queues = useLive<readonly PolicyTarget[]>(withQuery(vhostPath('queues'), query), false).value
  const exchanges = useLive<readonly PolicyTarget[]>(withQuery(vhostPath('exchanges'), query), false).value
  if (queues === undefined || exchanges === undefined) return () => UNKNOWN
  const byPolicy = (all: readonly PolicyTarget[]) => Map.groupBy(all, (one) => JSON.stringify([one.vhost, one[field]]))
  const sorts = [
    ['queue', byPolicy(queues)],
    ['exchange', byPolicy(exchanges)],
  ] as const
  return ({ vhost, name }) => {
    const words = sorts.flatMap(([noun, groups]) => {
      const found = groups.get(JSON.stringify([vhost, name]))
      return found === undefined ? [] : [counted(found.length, noun)]
    })
    return words.length === 0 ? 'none' : words.join(', ')
  }
}
