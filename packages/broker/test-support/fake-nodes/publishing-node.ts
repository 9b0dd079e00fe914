/** One node as the broker's own publishers see it. The test answers each publish and each barrier. */
import { tableToPlain } from '@warren/codec'
import { fake, ManualTime } from '@warren/fakes'
import { MessageRef, RefusalRecorder, Scheduler, SILENT_LOG } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { NodeMemory } from '@warren/resources'
import { BufferPool } from '@warren/storage'
import type { ConfirmParts } from '../../src/confirm-parts.ts'
import type { PublishingDependencies } from '../../src/publishing/internal-publisher.ts'
import type { Dispatch } from '../../src/publishing/publish-window.ts'
import { TargetSelectors } from '../../src/publishing/target-selectors.ts'
import { contentHeaders } from '../../src/take-content.ts'
import { headAndContent } from '../wire-records.ts'
import { bodyOf } from './test-message.ts'

export interface Sent {
  /** The names of the target queues, a colon, and the first 20 bytes of the body. */
  readonly text: string
  readonly message: MessageRef
  readonly headers: Record<string, unknown>
  /** For a stream: the publisher's name and the publishing id. */
  readonly publisher: string | undefined
  answer(isSafe: boolean): void
}

export class PublishingNode {
  readonly time = new ManualTime()
  readonly queues = new Map<string, QueueRecord>()
  /** The publishes that `confirm` has not answered. */
  readonly sent: Sent[] = []
  /** The queues that refuse a publish during the call. */
  readonly refusing = new Set<string>()
  readonly barriers: ((error?: object) => void)[] = []
  /** The warnings, each with its fields. */
  readonly warnings: [string, object][] = []
  /** The arguments of each call of the router, without the source of the headers and the result. */
  readonly routed: unknown[][] = []
  /** The definition of the policy that matches every exchange. */
  policy: object | undefined = undefined
  /** Higher uids belong to queues that this node may not know yet. */
  appliedIndex = 50
  isStopped = false
  /** Every exchange routes to the queues that its routing keys name, separated by commas. */
  readonly #route = (
    vhost: string,
    exchange: string,
    key: string,
    _: unknown,
    out: QueueRecord[],
    ...rest: [extraKeys?: readonly string[] | undefined, ...others: unknown[]]
  ) => {
    this.routed.push([vhost, exchange, key, ...rest])
    out.push(...[...key.split(','), ...(rest[0] ?? [])].flatMap((name) => this.queues.get(name) ?? []))
    return out.length > 0 ? 'routed' : 'unroutable'
  }
  readonly metadata = {
    lineage: 3,
    router: { routeInternally: this.#route, routeCommitted: this.#route, takeExaminedCount: () => 0 },
    queue: (_vhost: string, name: string) => this.queues.get(name),
    queueByUid: (uid: number) => [...this.queues.values()].find((queue) => queue.uid === uid),
    mayBeDeclaredLater: (uid: number) => uid > this.appliedIndex,
    matchPolicy: () => this.policy && { definition: this.policy },
  }
  readonly dependencies = fake<PublishingDependencies>({
    refusals: new RefusalRecorder(),
    clock: this.time,
    timers: this.time,
    log: { ...SILENT_LOG, warn: (text: string, fields = {}) => this.warnings.push([text, fields]) },
    messageLog: { buffers: new BufferPool() },
    metadata: { current: this.metadata, barrier: (done: () => void) => this.barriers.push(done), propose: () => {} },
    publisherTo: (queues: readonly QueueRecord[]) => this.#dispatchTo(queues),
    streamPublisherTo: (queue: QueueRecord, publisher: string, id: number) =>
      queue.settings.type === 'stream' ? this.#dispatchTo([queue], `${publisher} ${id}`) : undefined,
    scheduler: new Scheduler(this.time),
    isStopped: () => this.isStopped,
    account: new NodeMemory(this.time).open(),
    keepsCopy: () => true,
    unroutableBytesMax: 0,
    selectors: new TargetSelectors(),
    delayFor: (headers) => Number(tableToPlain(headers)['x-delay'] ?? 0),
  })

  /** By default a durable classic queue without mirrors or limits. */
  declare(name: string, uid: number, settings: object = {}): QueueRecord {
    const replicas = { mirrors: [], syncSet: ['a'], quorum: [] }
    const all = { type: 'classic', overflow: 'drop-head', ...settings } as const
    const record = { uid, vhost: '/', name, durable: true, arguments: [], settings: all, ...replicas }
    this.queues.set(name, fake<QueueRecord>(record))
    return fake<QueueRecord>(record)
  }

  run(): void {
    while (this.time.step());
  }

  /** Answers the publishes so far, and returns their texts. Those with the texts in `refused` fail. */
  confirm(...refused: string[]): string[] {
    const sent = this.sent.splice(0)
    for (const { text, answer } of sent) answer(!refused.includes(text))
    this.run()
    return sent.map(({ text }) => text)
  }

  endBarrier(error?: object): void {
    this.barriers.shift()?.(error)
    this.run()
  }

  #dispatchTo(queues: readonly QueueRecord[], publisher?: string): Dispatch {
    return (original: MessageRef, tracker: ConfirmParts | undefined, seqNo: number) => {
      const [record, message] = [headAndContent(original), new MessageRef()]
      message.read(record, 0, record.length)
      const text = `${queues.map(({ name }) => name)}:${bodyOf(message).slice(0, 20)}`
      const isRefused = queues.some(({ name }) => this.refusing.has(name))
      const answer = (isSafe: boolean) =>
        isSafe ? tracker?.partDone(seqNo) : tracker?.partFailed(seqNo, { cause: 'leaderUnreachable' })
      this.sent.push({
        text,
        message,
        publisher,
        answer,
        get headers() {
          return tableToPlain(contentHeaders(record, message.contentStart))
        },
      })
      tracker?.expect(seqNo, 1)
      if (isRefused) answer(false)
      return undefined
    }
  }
}
