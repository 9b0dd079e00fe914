/**
 * The refusals that a workload provokes on purpose, and that the metadata does not show. `rules/causes/cause-rules.ts` accepts
 * these from the time of their declaration, and only in their vhost.
 */
import { assert, CAUSES, type Cause, type RefusalEvent } from '@warren/kernel'

/** The vhost of the refused client or queue, if the refusal names one. */
export function vhostOf({ queue, client }: RefusalEvent): string | undefined {
  return queue?.vhost ?? (client?.vhost || undefined)
}

export class WorkloadChoices {
  /** The vhosts whose clients meet no fault, although the cluster may have had one shortly before. */
  readonly faultlessVhosts = new Set<string>()
  readonly #vhostsByCause = new Map<Cause, Set<string>>()
  readonly #abusiveUsers = new Set<string>()

  /** The workload's clients or operators do something whose documented result has one of these causes. */
  choose(vhost: string, ...causes: readonly Cause[]): void {
    for (const cause of causes) {
      assert(CAUSES[cause].group === 'choice', 'a workload cannot choose a failure or a defence')
      this.#vhostsByCause.set(cause, (this.#vhostsByCause.get(cause) ?? new Set<string>()).add(vhost))
    }
  }

  /** The clients of this user misbehave, so a node may defend itself against them. */
  markAbusive(user: string): void {
    this.#abusiveUsers.add(user)
  }

  isChosen(event: RefusalEvent): boolean {
    const vhosts = this.#vhostsByCause.get(event.cause)
    const vhost = vhostOf(event)
    return vhosts !== undefined && (vhost === undefined || vhosts.has(vhost))
  }

  isAgainstAbusiveClient({ client }: RefusalEvent): boolean {
    return client !== undefined && this.#abusiveUsers.has(client.user)
  }
}
