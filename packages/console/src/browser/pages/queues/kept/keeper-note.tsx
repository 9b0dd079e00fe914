/** On the page of a queue that the broker has made: for whom it keeps messages. */
import type { JSX } from 'preact'
import { ObjectLink } from '../../../parts/name.tsx'
import { hashOf } from '../../../text/address.ts'
import type { Keeper } from './keeper.ts'

const WORDS = {
  dropped: ['queue', 'has dropped'],
  delayed: ['exchange', 'has yet to send'],
  history: ['exchange', 'gives to new bindings'],
} as const

export function KeeperNote({ vhost, keeper }: { readonly vhost: string; readonly keeper: Keeper }): JSX.Element {
  const [noun, does] = WORDS[keeper.kind]
  return (
    <p class="lead quiet">
      It holds what the {noun} <ObjectLink to={hashOf([`${noun}s`, vhost, keeper.owner])} name={keeper.owner} /> {does}.
    </p>
  )
}
