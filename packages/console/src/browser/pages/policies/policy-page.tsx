import type { JSX } from 'preact'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { Code, ObjectLink } from '../../parts/name.tsx'
import { Loading, LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { address, go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import type { ObjectName, Policy, Queue } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator, isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { policyUsageQuery } from './followers.ts'
import { confirmDeletePolicy, PolicyForm, type PolicyKind } from './policy-form.tsx'

const LISTED_MAX = 100

export function PolicyPage({ vhost, name }: ObjectName): JSX.Element {
  const kind: PolicyKind = address.value.query['kind'] === 'operator' ? 'operator-policies' : 'policies'
  const { value: policy, error } = useLive<Policy>(apiPath(kind, vhost, name))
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

function PolicyQueues({
  kind,
  policy: { vhost, name },
}: {
  readonly kind: PolicyKind
  readonly policy: Policy
}): JSX.Element {
  const path = withQuery(apiPath('queues', vhost), policyUsageQuery(kind, 'name'))
  const queues = useLive<readonly Queue[]>(path, false).value
  if (queues === undefined) return <Loading />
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
