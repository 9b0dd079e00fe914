/** Links an internal storage queue to the queue or exchange that it belongs to. */
import type { JSX } from 'preact'
import { ObjectLink } from '../../parts/name.tsx'
import { hashOf } from '../../text/address.ts'
import type { Keeper } from '../../text/storage-queue-name.ts'

const WORDS = {
  dropped: ['queue', 'dropped messages'],
  delayed: ['exchange', 'delayed messages'],
  history: ['exchange', 'recent history'],
} as const

export function KeeperNote({ vhost, keeper }: { readonly vhost: string; readonly keeper: Keeper }): JSX.Element {
  const [noun, contents] = WORDS[keeper.kind]
  return (
    <p class="lead quiet">
      This queue stores the {contents} of {noun}{' '}
      <ObjectLink to={hashOf([`${noun}s`, vhost, keeper.owner])} name={keeper.owner} />.
    </p>
  )
}
