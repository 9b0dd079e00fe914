import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Facts, Section, Stats } from '../../parts/facts.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { State } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, callApi, withQuery } from '../../state/api.ts'
import { type Page, type Permission, rateOrZero, UNKNOWN_RATES, type Vhost } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { counted, countText } from '../../text/amounts.ts'
import { Limits } from './limits/limits.tsx'
import { PermissionTable } from './permissions/permission-table.tsx'
import { VhostForm, vhostState } from './vhosts-page.tsx'

export function VhostPage({ name }: { readonly name: string }): JSX.Element {
  const { value: vhost, error } = useLive<Vhost>(withQuery(apiPath('vhosts', name), UNKNOWN_RATES))
  const permissions = useLive<readonly Permission[]>(apiPath('vhosts', name, 'permissions')).value ?? []
  return (
    <>
      <PageHead
        above={['Virtual hosts', hashOf(['vhosts'])]}
        name={name}
        tags={vhost === undefined ? null : <State state={vhostState(vhost)} />}
        actions={
          vhost === undefined ? null : (
            <>
              <a class="button" href={hashOf(['queues'], { vhost: name })}>
                Queues
              </a>
              <FormLink form="change">Edit</FormLink>
              <button type="button" class="danger" onClick={() => void confirmDelete(name)}>
                Delete
              </button>
            </>
          )
        }
      />
      <LoadState value={vhost} error={error} what={`vhost ${name}`} name={name} />
      {vhost === undefined ? null : (
        <>
          <Stats
            stats={[
              { name: 'Ready', value: countText(vhost.messages_ready ?? 0) },
              { name: 'Unacknowledged', value: countText(vhost.messages_unacknowledged ?? 0) },
              { name: 'Incoming', value: <PerSecond of={rateOrZero(vhost.message_stats, 'publish')} /> },
              { name: 'Outgoing', value: <PerSecond of={rateOrZero(vhost.message_stats, 'deliver_get')} /> },
              { name: 'Users', value: countText(permissions.length) },
            ]}
          />
          <Section title="Permissions">
            <PermissionTable permissions={permissions} end="user" />
          </Section>
          <div class="columns">
            <Section title="Limits">
              <Limits kind="vhost" name={name} />
            </Section>
            <Section title="Virtual host">
              <Facts
                facts={[
                  ['Description', vhost.description || 'none'],
                  ['Tags', vhost.tags?.join(', ') || 'none'],
                  [
                    'Default queue type',
                    vhost.default_queue_type === 'undefined' ? 'classic' : vhost.default_queue_type,
                  ],
                  ['State by node', <NodeStates key="n" vhost={vhost} />],
                  ['Tracing', vhost.tracing === true ? 'on' : 'off'],
                ]}
              />
            </Section>
          </div>
          {openForm() === 'change' ? <VhostForm vhost={vhost} /> : null}
        </>
      )}
    </>
  )
}

function NodeStates({ vhost: { cluster_state: states = {} } }: { readonly vhost: Vhost }): JSX.Element {
  return (
    <ul class="plain">
      {Object.entries(states).map(([node, state]) => (
        <li key={node}>
          {node} <State state={state} />
        </li>
      ))}
    </ul>
  )
}

async function confirmDelete(name: string): Promise<void> {
  const queues = await callApi<Page<unknown>>(apiPath('queues', name), {
    query: { page: 1, page_size: 1, columns: 'name' },
  })
  const vhost = await callApi<Vhost>(apiPath('vhosts', name))
  confirmAction({
    title: `Delete vhost ${name}?`,
    lines: [
      `${counted(queues.total_count, 'queue')} with ${counted(vhost.messages ?? 0, 'message')} will be lost`,
      'The vhost’s exchanges, bindings, policies and permissions will be deleted',
      'Connections to the vhost will be closed',
    ],
    typed: name,
    button: 'Delete vhost',
    steps: [{ name, run: () => callApi(apiPath('vhosts', name), { method: 'DELETE' }) }],
    onSuccess: () => go(hashOf(['vhosts'])),
  })
}
