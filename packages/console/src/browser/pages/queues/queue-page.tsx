import type { JSX } from 'preact'
import { historyQuery } from '../../parts/chart/history.ts'
import { rangeOf } from '../../parts/chart/range.tsx'
import { State } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { openTab, PageHead, Tabs } from '../../parts/page-head.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { type Queue, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { type Permissions, usePermissions } from '../../state/permissions.ts'
import { useStorageQueue } from '../../state/storage-queue.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { parseStorageQueue } from '../../text/storage-queue-name.ts'
import { QueueDiagnosis } from '../findings/findings.tsx'
import { MessagesTab } from '../messages/messages-tab.tsx'
import { StorageQueueNote } from '../messages/storage-queue-note.tsx'
import { HttpClients } from './clients/http-clients.tsx'
import { QueueClients } from './clients/queue-clients.tsx'
import { DroppedTab, keepsDropped } from './dropped-tab.tsx'
import { QueueActions } from './queue-actions.tsx'
import { Features } from './queue-features.tsx'
import { QueueRoutes } from './queue-routes.tsx'
import { QueueState } from './queue-state.tsx'

const TABS = [
  { id: 'state', title: 'Overview' },
  { id: 'messages', title: 'Messages' },
  { id: 'clients', title: 'Clients' },
  { id: 'routes', title: 'Bindings' },
] as const
const DROPPED = { id: 'dropped', title: 'Dropped' } as const

export interface QueueName {
  readonly vhost: string
  readonly name: string
}

export function QueuePage({ vhost, name }: QueueName): JSX.Element {
  const history = historyQuery(['lengths', 'msg_rates'], rangeOf('hour'))
  const { value: queue, error } = useLive<Queue>(
    withQuery(apiPath('queues', vhost, name), { ...history, ...UNKNOWN_RATES }),
  )
  // The URL may contain a former name, so the lookup uses the current one.
  const permissions = usePermissions('queues', vhost, queue?.name)
  return (
    <>
      <PageHead
        above={['Queues', hashOf(['queues'])]}
        name={queue?.name ?? name}
        actions={queue === undefined ? null : <QueueActions queue={queue} permissions={permissions} />}
        tags={
          queue === undefined ? null : (
            <>
              <State state={queue.state} /> <Features queue={queue} />
            </>
          )
        }
      />
      <LoadState value={queue} error={error} what={`queue ${name}`} name={name} />
      {queue === undefined ? null : <Parts queue={queue} permissions={permissions} />}
    </>
  )
}

function Parts({ queue, permissions }: { readonly queue: Queue; readonly permissions: Permissions }): JSX.Element {
  const { vhost, name } = queue
  const storage = parseStorageQueue(name)
  const kept = useStorageQueue(vhost, storage === undefined ? { kind: 'dropped', owner: name } : undefined)
  const tab = openTab([...TABS, ...(storage === undefined ? [DROPPED] : [])])
  const hasDropped = tab === 'dropped' || (storage === undefined && (keepsDropped(queue) || (kept?.messages ?? 0) > 0))
  const count = kept?.messages ? ` (${countText(kept.messages)})` : ''
  return (
    <>
      {storage === undefined ? null : <StorageQueueNote vhost={vhost} storage={storage} />}
      <Tabs tabs={hasDropped ? [...TABS, { ...DROPPED, title: DROPPED.title + count }] : TABS} />
      {tab === 'state' ? <QueueDiagnosis queue={queue} /> : null}
      {tab === 'state' ? <QueueState queue={queue} /> : null}
      {tab === 'messages' ? <MessagesTab queue={queue} /> : null}
      {tab === 'clients' ? <QueueClients queue={queue} /> : null}
      {tab === 'clients' && storage === undefined ? <HttpClients queue={queue} permissions={permissions} /> : null}
      {tab === 'routes' ? <QueueRoutes queue={queue} mayUnbind={permissions.write} /> : null}
      {tab === 'dropped' ? <DroppedTab queue={queue} kept={kept} /> : null}
    </>
  )
}
