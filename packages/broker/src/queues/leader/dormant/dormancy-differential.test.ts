/** The same random operations on two clusters, of which only one lets its queues fall asleep, give the same results. */
import { copyBody, fieldToPlain, plainToTable, readContentHeader } from '@warren/codec'
import { present, SeededRandom } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'

const STEPS = 150
const DORMANT_AFTER_MS = 20
const DEAD_LETTERING = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
const QUORUM = { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1 }

const QUEUES = {
  plain: {},
  transient: { durable: false, arguments: DEAD_LETTERING },
  ttl: { arguments: { 'x-message-ttl': 700, ...DEAD_LETTERING } },
  'drop-head': { arguments: { 'x-max-length': 4, 'x-max-length-bytes': 200, ...DEAD_LETTERING } },
  'reject-publish': { arguments: { 'x-max-length': 4, 'x-overflow': 'reject-publish' } },
  priority: { arguments: { 'x-max-priority': 9 } },
  quorum: { arguments: { ...QUORUM, 'x-delivery-limit': 2, ...DEAD_LETTERING } },
  'delayed retry': { arguments: { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 200, 'x-delivery-limit': 3 } },
  deduplicating: { arguments: { 'x-message-deduplication': true, 'x-cache-size': 4 } },
  groups: { arguments: { 'x-message-group-key': 'group' } },
  'single active consumer': { arguments: { 'x-single-active-consumer': true } },
  'rate-limited': { arguments: { 'x-max-delivery-rate': 5, 'x-max-delivery-burst': 2 } },
  expiring: { arguments: { 'x-expires': 2_500 } },
}
const POLICIES = [{}, { 'message-ttl': 400 }, { 'max-length': 2 }, { 'delivery-limit': 1 }, { expires: 60_000 }]

/** Records each delivery with its flag and its delivery count. */
function describeMessage(redelivered, source, start, end) {
  const count = readContentHeader(source, start, 'x-delivery-count')
  return `${copyBody(source, start, end).toString().trim()} ${redelivered} ${count && fieldToPlain(count)}`
}

/** Node `a` leads the queue. The clients are on `a` and `b`. */
class Run {
  results = []
  unacked = []
  tracker = new TestTracker()
  sink = undefined
  published = 0
  sleeps = 0

  static async open(dormantAfterMs, declaration, seed) {
    const run = new Run()
    const paging = seed % 2 === 0 ? { pageBytes: 1024, memoryBytes: 0 } : {}
    run.cluster = await QueueCluster.sleeping(dormantAfterMs, ['a', 'b'], paging)
    run.random = new SeededRandom(seed * 7_919)
    run.dead = await run.cluster.declare('dead', 'a')
    run.uid = await run.cluster.declare('q', 'a', declaration)
    run.isDurable = declaration.durable !== false
    return run
  }

  get directory() {
    return this.cluster.node('a').directory
  }

  get exists() {
    return this.directory.isKnown(this.uid)
  }

  pick(choices) {
    return choices[this.random.below(choices.length)]
  }

  async step() {
    const node = this.pick(['a', 'a', 'b'])
    const queue = this.cluster.handle(node, this.uid)
    const choice = this.random.below(100)
    if (choice < 36) this.publish(node, queue)
    else if (choice < 48) this.get(queue)
    else if (choice < 56) this.toggleConsumer()
    else if (choice < 60) queue.declared((result) => this.results.push(result.value?.messagesReady))
    else if (choice < 62) queue.purge((result) => this.results.push(result))
    else if (choice < 66) await this.setPolicy()
    else if (choice < 69 && this.isDurable) await this.restart()
    else await this.idle()
    await this.cluster.quiet()
  }

  publish(node, queue) {
    this.published += 1
    const id = this.pick([{}, {}, { 'x-deduplication-header': `id-${this.random.below(6)}` }])
    const headers = plainToTable({ group: this.random.below(3), ...id })
    const priority = this.pick([0, 0, 0, 2, 7])
    this.cluster.publish(node, [queue], `m${this.published}`, {
      tracker: this.tracker,
      persistent: this.random.below(4) > 0,
      ttlMs: this.pick([undefined, undefined, undefined, undefined, 0, 300]),
      bytes: this.pick([32, 32, 90]),
      properties: { headers, timestamp: BigInt(this.published), ...(priority === 0 ? {} : { priority }) },
    })
  }

  get(queue) {
    queue.get(false, ({ value }) => {
      if (value === undefined) return void this.results.push('empty')
      this.results.push(describeMessage(value.redelivered, value.source, value.contentStart, value.contentEnd))
      this.unacked.push([queue, value.index])
    })
  }

  toggleConsumer() {
    if (this.sink !== undefined) return this.cancel()
    const queue = this.cluster.handle('a', this.uid)
    this.sink = new TestSink(2)
    this.sink.deliver = (index, ...rest) => {
      this.sink.credit -= 1
      this.results.push(describeMessage(...rest))
      this.unacked.push([queue, index])
    }
    consume(queue, this.sink)
  }

  cancel() {
    this.sink?.handle?.cancel(() => {})
    if (this.sink !== undefined) this.sink.credit = 0
    this.sink = undefined
  }

  async settleAll() {
    this.cancel()
    await this.cluster.quiet()
    for (const [queue, index] of this.unacked.splice(0)) {
      queue.settle(index, this.pick(['ack', 'ack', 'requeue', 'requeue', 'discard', 'unprocessed']))
      await this.cluster.quiet()
    }
  }

  async idle() {
    await this.settleAll()
    for (const ms of [10, 10, 10, 10, this.pick([10, 110, 510])]) await this.cluster.pass(ms)
  }

  setPolicy() {
    const policy = { vhost: VHOST, name: 'p', pattern: '^q$', applyTo: 'queues', priority: 0 }
    return this.cluster.commit({
      kind: 'setPolicy',
      ...policy,
      definition: JSON.stringify({ 'queue-mode': 'lazy', ...this.pick(POLICIES) }),
    })
  }

  /** Kills the node after its log has caught up. */
  async restart() {
    await this.idle()
    this.sleeps += this.directory.dormant.counts.sleeps
    await this.cluster.boot('a', this.cluster.node('a').disk)
    await this.cluster.pass(100)
  }

  /** Everything that an operator sees. Paging follows the layout of the log, in which notes take different places. */
  figuresOf(uid) {
    if (!this.directory.isKnown(uid)) return undefined
    const queue = present(this.directory.observe(uid))
    const { diskReads, ...numbers } = queue.numbers()
    const { headTimestamp, ...contents } = queue.contents()
    const { messagesPagedOut, ...waits } = queue.waits.facts()
    const { deduplicationFacts, lacksConsumerCredit } = queue
    const hasExpiringHead = queue.waits.hasExpiringHead()
    return { numbers, contents, waits, deduplicationFacts, lacksConsumerCredit, hasExpiringHead }
  }

  snapshot() {
    const { messageLog, counts, stored } = this.directory
    return {
      results: this.results.splice(0),
      confirms: this.tracker.state,
      queue: this.figuresOf(this.uid),
      deadLetters: this.figuresOf(this.dead),
      storedBytes: stored.of({ kind: 'vhost', name: VHOST })?.bytes ?? 0,
      liveMessages: messageLog.liveMessages,
      ended: [counts.deadLettered, counts.dropped],
    }
  }

  async drain(uid) {
    const queue = this.cluster.handle('a', uid)
    return this.cluster.texts(queue, present(this.directory.observe(uid)).numbers().messagesReady, true)
  }
}

const CASES = Object.keys(QUEUES).flatMap((name) => [1, 2].map((seed) => [name, seed]))

test.each(CASES)(
  'DORMANT-2, DORMANT-4, DORMANT-5: a %s queue behaves the same when it sleeps: seed %i',
  async (name, seed) => {
    const open = await Run.open(Number.POSITIVE_INFINITY, QUEUES[name], seed)
    const sleeping = await Run.open(DORMANT_AFTER_MS, QUEUES[name], seed)

    for (let step = 0; step < STEPS && open.exists; step += 1) {
      await open.step()
      await sleeping.step()
      expect(sleeping.snapshot(), `step ${step}`).toEqual(open.snapshot())
    }

    expect(sleeping.exists).toBe(open.exists)
    if (open.exists) expect(await sleeping.drain(open.uid)).toEqual(await open.drain(open.uid))
    expect(await sleeping.drain(open.dead)).toEqual(await open.drain(open.dead))
    expect(sleeping.sleeps + sleeping.directory.dormant.counts.sleeps, 'times asleep').toBeGreaterThan(0)
    expect(open.directory.dormant.counts.sleeps).toBe(0)
  },
)
