import { ManualTime } from '@warren/fakes'
import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { FailoverTimeout } from './failover-timeout.ts'

const settled = () => new Promise((resolve) => setImmediate(resolve))

/** A node whose record outlives its starts. All values are failover timeouts in seconds. */
class Node {
  timers = new ManualTime()
  current = { queueCount: 0, aloneCount: 0 }
  storedSeconds = undefined
  contacts = []
  leasesLeftMs = 0
  isDiskFull = false
  /** Each change, with the record at that moment. */
  changes = []

  async start(ticktime, failover = undefined) {
    this.timeout?.stop()
    const startRecord = {
      storedHeartbeatMs: this.storedSeconds && this.storedSeconds * 250,
      storeHeartbeat: async (heartbeatMs) => {
        await undefined
        if (this.isDiskFull) throw new DiskFullError('node.json')
        this.storedSeconds = heartbeatMs / 250
      },
    }
    const settings = { ticktimeMs: ticktime * 1000, timeoutMs: failover && failover * 1000 }
    this.timeout = new FailoverTimeout({
      failover: settings,
      startRecord,
      contacts: this.contacts,
      timers: this.timers,
    })
    this.startSeconds = this.seconds
    await this.timeout.store()
    this.timeout.follow({
      current: this.current,
      timing: {
        setHeartbeatMs: (ms) => this.changes.push({ seconds: ms / 250, stored: this.storedSeconds }),
        settings: { report: () => ({ leasesLeftMs: this.leasesLeftMs }) },
      },
      onEvents: (listener) => Object.assign(this, { listener }),
      onRestored() {},
    })
    await settled()
  }

  async change(metadata) {
    Object.assign(this.current, metadata)
    this.listener()
    await settled()
  }

  async pass(ms) {
    this.timers.advance(ms)
    await settled()
  }

  get seconds() {
    return this.timeout.heartbeatMs / 250
  }
}

test.each([
  { ticktime: 5, seconds: 5 },
  { ticktime: 60, seconds: 5 },
  { ticktime: 2, seconds: 2 },
  { ticktime: 5, failover: 30, seconds: 30 },
  { ticktime: 60, failover: 1, seconds: 1 },
  { ticktime: 5, queueCount: 200_000, seconds: 5 },
  { ticktime: 5, queueCount: 200_001, seconds: 6 },
  { ticktime: 60, queueCount: 500_000, seconds: 13 },
  { ticktime: 5, queueCount: 500_000, aloneCount: 400_000, seconds: 5 },
  { ticktime: 5, failover: 5, queueCount: 500_000, seconds: 5 },
])('the failover timeout for %j', async ({ ticktime, failover, seconds, ...metadata }) => {
  const node = new Node()
  Object.assign(node.current, metadata)
  await node.start(ticktime, failover)
  expect(node.seconds).toBe(seconds)
})

test('MIXED-3: a lowered timeout is reported to every start until its leases have ended', async () => {
  const node = new Node()
  const run = async (failover, ms) => {
    await node.start(5, failover)
    await node.pass(ms)
    return node.timeout.formerHeartbeatMs
  }
  expect(await run(60, 0)).toBeUndefined()
  expect(await run(5, 29_000)).toBe(15_000)
  expect(await run(5, 30_000)).toBe(15_000)
  expect(await run(5, 0)).toBeUndefined()
})

test('MIXED-3: an upgrade from a release that followed net_ticktime lowers the record only after the leases', async () => {
  const node = new Node()
  node.storedSeconds = 60
  await node.start(60)
  expect(node.seconds).toBe(5)
  await node.pass(29_999)
  expect(node.storedSeconds, 'while a lease may last').toBe(60)
  await node.pass(1)
  expect(node.storedSeconds).toBe(5)
})

test('MIXED-3: a longer timeout applies only once it is stored', async () => {
  const node = new Node()
  await node.start(5)
  node.isDiskFull = true
  await node.change({ queueCount: 400_000 })
  expect(node.changes, 'on a full disk').toEqual([])
  node.isDiskFull = false
  await node.change({})
  expect(node.changes).toEqual([{ seconds: 10, stored: 10 }])
})

test.each([
  ['a copied net_ticktime', {}],
  ['a large cluster', { queueCount: 400_000 }],
])('a restart does not change the timeout of %s', async (_, metadata) => {
  const node = new Node()
  Object.assign(node.current, metadata)
  await node.start(60)
  node.changes.length = 0
  await node.start(60)
  expect(node.changes).toEqual([])
  expect(node.timeout.formerHeartbeatMs).toBeUndefined()
})

test.each([
  { ticktime: 5, queueCount: 500_000, start: 13, seconds: 13 },
  { ticktime: 5, start: 13, seconds: 5 },
  { ticktime: 60, start: 13, seconds: 5 },
  { ticktime: 5, failover: 8, start: 8, seconds: 8 },
  { ticktime: 2, start: 2, seconds: 2 },
])(
  "a joining node does not lower the cluster's timeout: %j",
  async ({ ticktime, failover, start, seconds, ...metadata }) => {
    const node = new Node()
    node.contacts = ['hare']
    Object.assign(node.current, metadata)
    await node.start(ticktime, failover)
    expect(node.startSeconds, 'until it has caught up').toBe(start)
    expect(node.seconds).toBe(seconds)
  },
)

test.each([
  ['at once if the cluster has the default', 2_500, 5],
  ['later if it has confirmed longer leases', 6_500, 13],
])('MIXED-3: a joining node lowers its record %s', async (_, leasesLeftMs, storedSeconds) => {
  const node = Object.assign(new Node(), { contacts: ['hare'], leasesLeftMs })
  await node.start(60)
  expect(node.storedSeconds).toBe(storedSeconds)
})

test('a founding node starts with the default, so that its first leases are short', async () => {
  const node = new Node()
  await node.start(60)
  expect(node.startSeconds).toBe(5)
})

test('the default does not alternate around a step', async () => {
  const node = new Node()
  await node.start(5)
  for (const queueCount of [200_001, 199_999, 200_001, 190_000, 180_000]) await node.change({ queueCount })
  expect(node.changes.map(({ seconds }) => seconds)).toEqual([6, 5])
})
