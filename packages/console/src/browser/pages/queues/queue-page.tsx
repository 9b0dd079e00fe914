import type { JSX } from 'preact'
import { historyQuery } from '../../parts/chart/history.ts'
import { rangeOf } from '../../parts/chart/range.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { ObjectLink, State } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { openTab, PageHead, Tabs } from '../../parts/page-head.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { type ObjectName, type Queue, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { type Permissions, usePermissions } from '../../state/permissions.ts'
import { useStorageQueue } from '../../state/storage-queue.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { parseStorageQueue, type StorageQueue } from '../../text/storage-queue-name.ts'
import { BindForm } from '../exchanges/bind-form.tsx'
import { PublishForm } from '../exchanges/publish-form.tsx'
import { QueueDiagnosis } from '../findings/findings.tsx'
import { MessagesTab } from '../messages/messages-tab.tsx'
import { HttpClients, QueueClients } from './clients/queue-clients.tsx'
import { DroppedTab, keepsDropped } from './dropped-tab.tsx'
import { ChangeForm } from './in-place/change-form.tsx'
import { RetryForm } from './in-place/retry-form.tsx'
import { Spreading } from './in-place/spread-form.tsx'
import { confirmDelete, confirmPurge } from './queue-confirmations.ts'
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

export function QueuePage({ vhost, name }: ObjectName): JSX.Element {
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

/** The actions that a queue's state and the user's permissions allow. */
function QueueActions({
  queue,
  permissions,
}: {
  readonly queue: Queue
  readonly permissions: Permissions
}): JSX.Element {
  const { vhost, name, messages_delayed: delayed = 0 } = queue
  const storage = parseStorageQueue(name)
  const form = openForm()
  // An exclusive queue is locked to its owning connection.
  const isShared = queue.exclusive !== true
  const isServed = isShared && queue.state !== 'down'
  const mayPublish = permissions.publish && storage === undefined
  const mayBind = permissions.write && isServed && storage === undefined
  const mayChange = permissions.configure && isServed && !name.startsWith('amq.')
  return (
    <>
      {permissions.read && isServed && delayed > 0 ? <FormLink form="pauses">Retry now</FormLink> : null}
      {mayPublish ? <FormLink form="publish">Publish</FormLink> : null}
      {mayBind ? <FormLink form="bind">Bind</FormLink> : null}
      {mayChange ? <FormLink form="change">Edit</FormLink> : null}
      {mayChange ? <Spreading queue={queue} /> : null}
      {permissions.read && isServed ? (
        <button type="button" onClick={() => confirmPurge(queue)}>
          Purge
        </button>
      ) : null}
      {permissions.configure && isShared && storage?.kind !== 'delayed' ? (
        <button type="button" class="danger" onClick={() => void confirmDelete(queue)}>
          Delete
        </button>
      ) : null}
      {form === 'pauses' && permissions.read ? <RetryForm queue={queue} /> : null}
      {form === 'publish' && mayPublish ? <PublishForm vhost={vhost} exchange="" routingKey={name} /> : null}
      {form === 'bind' && permissions.write ? <BindForm vhost={vhost} toQueue={name} /> : null}
      {form === 'change' && permissions.configure ? (
        <ChangeForm queue={queue} mayRename={permissions.read && permissions.write} />
      ) : null}
    </>
  )
}

const WORDS = {
  dropped: ['queue', 'dropped messages'],
  delayed: ['exchange', 'delayed messages'],
  history: ['exchange', 'recent history'],
} as const

/** Links an internal storage queue to the queue or exchange that it belongs to. */
function StorageQueueNote({ vhost, storage }: { readonly vhost: string; readonly storage: StorageQueue }): JSX.Element {
  const [noun, contents] = WORDS[storage.kind]
  return (
    <p class="lead quiet">
      This queue stores the {contents} of {noun}{' '}
      <ObjectLink to={hashOf([`${noun}s`, vhost, storage.owner])} name={storage.owner} />.
    </p>
  )
}
