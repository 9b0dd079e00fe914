/** The actions that a queue's state and the user's permissions allow. */
import type { JSX } from 'preact'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import type { Rights } from '../../state/permissions.ts'
import type { Queue } from '../../state/api-types.ts'
import { BindForm } from '../exchanges/bind-form.tsx'
import { PublishForm } from '../exchanges/publish-form.tsx'
import { ChangeForm } from './in-place/change-form.tsx'
import { Spreading } from './in-place/spread-form.tsx'
import { keeperOf } from '../../text/storage-queue-name.ts'
import { PausesForm } from './retry-form.tsx'
import { askToDelete, askToPurge } from './queue-confirmations.ts'

export function QueueActions({ queue, rights }: { readonly queue: Queue; readonly rights: Rights }): JSX.Element {
  const { vhost, name, messages_delayed: resting = 0 } = queue
  const keeper = keeperOf(name)
  const form = openForm()
  // An exclusive queue is locked to its owning connection.
  const isShared = queue.exclusive !== true
  const isServed = isShared && queue.state !== 'down'
  const mayPublish = rights.publish && keeper === undefined
  const mayBind = rights.write && isServed && keeper === undefined
  const mayChange = rights.configure && isServed && !name.startsWith('amq.')
  return (
    <>
      {rights.read && isServed && resting > 0 ? <FormLink form="pauses">Retry now</FormLink> : null}
      {mayPublish ? <FormLink form="publish">Publish</FormLink> : null}
      {mayBind ? <FormLink form="bind">Bind</FormLink> : null}
      {mayChange ? <FormLink form="change">Edit</FormLink> : null}
      {mayChange ? <Spreading queue={queue} /> : null}
      {rights.read && isServed ? (
        <button type="button" onClick={() => askToPurge(queue)}>
          Purge
        </button>
      ) : null}
      {rights.configure && isShared && keeper?.kind !== 'delayed' ? (
        <button type="button" class="danger" onClick={() => void askToDelete(queue)}>
          Delete
        </button>
      ) : null}
      {form === 'pauses' && rights.read ? <PausesForm queue={queue} /> : null}
      {form === 'publish' && mayPublish ? <PublishForm vhost={vhost} exchange="" routingKey={name} /> : null}
      {form === 'bind' && rights.write ? <BindForm vhost={vhost} toQueue={name} /> : null}
      {form === 'change' && rights.configure ? (
        <ChangeForm queue={queue} mayRename={rights.read && rights.write} />
      ) : null}
    </>
  )
}
