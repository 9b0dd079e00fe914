/** The actions that a queue's state and the user's permissions allow. */
import type { JSX } from 'preact'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import type { Queue } from '../../state/api-types.ts'
import type { Permissions } from '../../state/permissions.ts'
import { parseStorageQueue } from '../../text/storage-queue-name.ts'
import { BindForm } from '../exchanges/bind-form.tsx'
import { PublishForm } from '../exchanges/publish-form.tsx'
import { ChangeForm } from './in-place/change-form.tsx'
import { RetryForm } from './in-place/retry-form.tsx'
import { Spreading } from './in-place/spread-form.tsx'
import { confirmDelete, confirmPurge } from './queue-confirmations.ts'

export function QueueActions({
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
