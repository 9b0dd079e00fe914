import type { Actor } from '@warren/model'
import type { BrokerContext } from './node/broker-context.ts'

const RETRY_MS = 5_000

interface Owner {
  readonly ownerId: string
  readonly actor: Actor | undefined
  /** Whether the broker has stopped, which ends the attempts. */
  isStopped(): boolean
}

/** Deletes a connection's exclusive queues, with several commands if they are many. See `BrokerContext.releaseOwner`. */
export function releaseOwner(
  context: Pick<BrokerContext, 'metadata' | 'timers'>,
  owner: Owner,
  done: () => void,
): void {
  const { metadata, timers } = context
  const command = metadata.current.connectionClosedCommand(owner.ownerId)
  const proposed: Parameters<typeof metadata.propose>[1] = (outcome) => {
    const hasMore = outcome.ok && command.queues !== undefined
    if (hasMore && !owner.isStopped()) {
      releaseOwner(context, owner, done)
      return
    }

    done()
    if (!outcome.ok && !owner.isStopped()) timers.after(RETRY_MS, () => releaseOwner(context, owner, () => {}))
  }
  metadata.propose(command, proposed, { actor: owner.actor })
}
