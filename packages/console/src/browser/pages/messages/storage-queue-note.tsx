/** Links an internal storage queue to the queue or exchange that it belongs to. */
import type { JSX } from 'preact'
import { ObjectLink } from '../../parts/name.tsx'
import { hashOf } from '../../text/address.ts'
import type { StorageQueue } from '../../text/storage-queue-name.ts'

const WORDS = {
  dropped: ['queue', 'dropped messages'],
  delayed: ['exchange', 'delayed messages'],
  history: ['exchange', 'recent history'],
} as const

export function StorageQueueNote({
  vhost,
  storage,
}: {
  readonly vhost: string
  readonly storage: StorageQueue
}): JSX.Element {
  const [noun, contents] = WORDS[storage.kind]
  return (
    <p class="lead quiet">
      This queue stores the {contents} of {noun}{' '}
      <ObjectLink to={hashOf([`${noun}s`, vhost, storage.owner])} name={storage.owner} />.
    </p>
  )
}
