/** A `QueueCluster` whose node `s` is a standby member. Its tests make the marks of the rounds themselves. */
import type { LogIndex, NodeId, QueueUid } from '@warren/kernel'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import type { SteppedOptions } from '../../sim/test-support/stepped-cluster.ts'
import type { Mark, MarkReport } from '../src/standby/standby-source.ts'
import { QueueCluster } from './queue-cluster.ts'

export const STANDBY = 's' as NodeId
export const IDLE_MS = 2_000
/** Longer than the delay of the records to a standby, and of a log write that no client waits for. */
const BATCH_MS = 30

interface StandbyOptions {
  readonly primaries?: readonly string[]
  readonly config?: Partial<typeof DEFAULT_BROKER_CONFIG>
  readonly messageLog?: SteppedOptions['messageLog']
}

export class StandbyCluster extends QueueCluster {
  #round = 0

  static async withoutStandby({ primaries = ['a'], config, messageLog = {} }: StandbyOptions = {}) {
    const cluster = new StandbyCluster({
      messageLog,
      siteOf: (name) => (name === STANDBY ? 'west' : undefined),
      broker: () => ({ extensions: [], config: { ...DEFAULT_BROKER_CONFIG, dormantAfterMs: IDLE_MS, ...config } }),
    })
    await cluster.form(primaries)
    return cluster
  }

  static async withStandby(options?: StandbyOptions): Promise<StandbyCluster> {
    const cluster = await StandbyCluster.withoutStandby(options)
    await cluster.addStandby()
    return cluster
  }

  async addStandby(): Promise<void> {
    for (const { directory } of this.nodes) directory.standby.feeds.mark = () => {} // Silences the product's rounds.
    await this.form([STANDBY])
    await this.flow()
  }

  get standby() {
    return this.node(STANDBY).directory.standby.replicas
  }

  feeds(node = 'a') {
    return this.node(node).directory.standby.feeds
  }

  /** Lets the delayed batches and log writes happen. */
  async flow(): Promise<void> {
    await this.quiet()
    for (let step = 0; step < 3; step += 1) await this.pass(BATCH_MS)
  }

  /** Asks for the mark of the next round. `report` is set once the node has answered. */
  ask(mark: Partial<Mark> = {}, node = 'a'): { round: number; report: MarkReport | undefined } {
    this.#round += 1
    const asked = { round: this.#round, report: undefined as MarkReport | undefined }
    const feeds = this.feeds(node)
    const whole = { round: this.#round, mayRelease: false, releasedRound: 0, ...mark }
    Object.getPrototypeOf(feeds).mark.call(feeds, whole, (report: MarkReport) => {
      asked.report = report
    })
    return asked
  }

  async mark(mark: Partial<Mark> = {}, node = 'a'): Promise<MarkReport | undefined> {
    const asked = this.ask(mark, node)
    await this.flow()
    return asked.report
  }

  /** Three rounds, which release everything that has happened so far. */
  async release(node = 'a'): Promise<MarkReport | undefined> {
    await this.mark({}, node)
    const releasedRound = this.#round
    await this.mark({ mayRelease: true }, node)
    return this.mark({ mayRelease: true, releasedRound }, node)
  }

  async send(uid: QueueUid, count: number, options: Parameters<QueueCluster['publish']>[3] = {}): Promise<void> {
    for (let i = 0; i < count; i += 1) this.publish('a', [this.handle('a', uid)], `m${i}`, options)
    await this.flow()
  }

  /** Consumes and acknowledges the first messages, and returns their indexes. */
  async consume(uid: QueueUid, count: number): Promise<readonly LogIndex[]> {
    const indexes: LogIndex[] = []
    while (indexes.length < count) indexes.push((await this.take(this.handle('a', uid), true)).index)
    await this.flow()
    return indexes
  }

  copied(uid: QueueUid): number {
    return this.node(STANDBY).directory.replicaSize(uid)
  }

  /** The notes in the standby's log. */
  copiedNotes(uid: QueueUid): ReadonlyMap<string, string> {
    return this.node(STANDBY).messageLog.notesOf(uid)
  }

  async reconnect(node = 'a'): Promise<void> {
    this.network.connect(node as NodeId, STANDBY)
    await this.flow()
  }
}
