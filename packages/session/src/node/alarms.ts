/** Resource alarms anywhere in the cluster, which block publishers (RabbitMQ: Memory and Disk Alarms). */

export type AlarmKind = 'memory' | 'disk'

export class Alarms {
  readonly #raised = new Set<AlarmKind>()
  #reason: string | undefined = undefined

  /** The reason in connection.blocked; undefined while there is no alarm. */
  get reason(): string | undefined {
    return this.#reason
  }

  has(kind: AlarmKind): boolean {
    return this.#raised.has(kind)
  }

  set(kind: AlarmKind, isRaised: boolean): void {
    if (isRaised) this.#raised.add(kind)
    else this.#raised.delete(kind)
    const kinds = (['memory', 'disk'] as const).filter((raised) => this.#raised.has(raised))
    this.#reason = kinds.length === 0 ? undefined : `low on ${kinds.join(' & ')}`
  }
}
