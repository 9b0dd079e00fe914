/**
 * Resource alarms anywhere in the cluster. A node's alarm blocks all publishers (RabbitMQ: Memory and Disk Alarms), and
 * a vhost's alarm only those of the vhost (decision 0063).
 */
import type { VhostAlarm } from '@warren/cluster'
import { truncateKey } from '@warren/codec'

export type AlarmKind = 'memory' | 'disk'

const KINDS = ['memory', 'disk'] as const
/** The input that may pass one alarm (FINISH-3). A vhost's limit exceeds the socket buffers of a connection. */
const VHOST_EXEMPT_BYTES_MAX = 16 * 1024 ** 2
/** Less than the lowest effective `disk_free_limit`, which exceeds one segment of the message log. */
const NODE_EXEMPT_BYTES_MAX = 2 * VHOST_EXEMPT_BYTES_MAX

export class Alarms {
  readonly #raised = new Set<AlarmKind>()
  #reason: string | undefined = undefined
  #reasonsByVhost = new Map<string, string>()
  /** By blocked vhost: the input that has passed since its block began. */
  readonly #exemptBytes = new Map<string, number>()

  /** The reason of the nodes' alarms; undefined while there is none. */
  get reason(): string | undefined {
    return this.#reason
  }

  /** Hot path. The reason in connection.blocked; undefined while the vhost's clients may publish. */
  reasonFor(vhost: string): string | undefined {
    if (this.#reason !== undefined || this.#reasonsByVhost.size === 0) return this.#reason
    return this.#reasonsByVhost.get(vhost)
  }

  /** Whether a node has this alarm. */
  has(kind: AlarmKind): boolean {
    return this.#raised.has(kind)
  }

  /** Counts input that is processed despite an alarm. Returns false, and counts nothing, if it exceeds the limits. */
  takeExemption(vhost: string, bytes: number, memberCount: number): boolean {
    // The input of all members can reach the same disk.
    const nodeBytesMax = NODE_EXEMPT_BYTES_MAX / (this.has('disk') ? Math.max(memberCount, 1) : 1)
    const vhostBytes = (this.#exemptBytes.get(vhost) ?? 0) + bytes
    const nodeBytes = [...this.#exemptBytes.values()].reduce((sum, each) => sum + each, bytes)
    if (vhostBytes > VHOST_EXEMPT_BYTES_MAX || nodeBytes > nodeBytesMax) return false
    this.#exemptBytes.set(vhost, vhostBytes)
    return true
  }

  set(kind: AlarmKind, isRaised: boolean): void {
    if (isRaised) this.#raised.add(kind)
    else this.#raised.delete(kind)
    this.#reason = this.#raised.size === 0 ? undefined : lowOn((one) => this.#raised.has(one))
    this.#renewExemptions()
  }

  /** Replaces the alarms of all vhosts. Returns the vhosts whose alarms have changed, with their new reasons. */
  setOfVhosts(alarms: readonly VhostAlarm[]): ReadonlyMap<string, string | undefined> {
    const before = this.#reasonsByVhost
    const after = new Map<string, string>()
    for (const [vhost, own] of Map.groupBy(alarms, (alarm) => alarm.vhost)) {
      const reason = `${lowOn((kind) => own.some(({ resource }) => resource === kind))} in vhost '${vhost}'`
      after.set(vhost, truncateKey(reason)) // The reason is a short string, like a routing key.
    }
    this.#reasonsByVhost = after
    this.#renewExemptions()

    const changed = [...before.keys(), ...after.keys()].filter((vhost) => before.get(vhost) !== after.get(vhost))
    return new Map(changed.map((vhost) => [vhost, after.get(vhost)]))
  }

  #renewExemptions(): void {
    for (const vhost of this.#exemptBytes.keys())
      if (this.reasonFor(vhost) === undefined) this.#exemptBytes.delete(vhost)
  }
}

function lowOn(isRaised: (kind: AlarmKind) => boolean): string {
  return `low on ${KINDS.filter(isRaised).join(' & ')}`
}
