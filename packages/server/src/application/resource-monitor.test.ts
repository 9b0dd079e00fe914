import { tmpdir, totalmem } from 'node:os'
import { SILENT_LOG } from '@warren/kernel'
import { collectGarbage, freeDiskSpace, TotalMemory } from '@warren/platform'
import { SEGMENT_BYTES } from '@warren/storage'
import { afterEach, expect, test, vi } from 'vitest'
import {
  diskFreeLimitBytes,
  logScarceMemory,
  memoryBytes,
  memoryLimitBytes,
  type ResourceLimits,
  ResourceMonitor,
} from './resource-monitor.ts'

afterEach(() => void vi.restoreAllMocks())

const MIB = 1024 * 1024
const PLENTY: ResourceLimits = {
  memoryRelative: 1,
  memoryAbsolute: undefined,
  diskFreeBytesMin: 0,
  dataDirectory: tmpdir(),
}

const DEAF = { setWatermark: () => {}, setAlarm: () => {} }
const NO_MESSAGES = { memoryBytes: 0, recoveryBytes: 0, isIndexFull: false, isDiskFull: false, isMetadataFull: false }

async function alarmsUnder(limits: Partial<ResourceLimits>): Promise<{
  raised: string[]
  monitor: ResourceMonitor
}> {
  const raised: string[] = []
  const monitor = new ResourceMonitor({
    limits: { ...PLENTY, ...limits },
    broker: { setWatermark: () => {}, setAlarm: (kind, isRaised) => raised.push(`${kind} ${isRaised}`) },
    stores: NO_MESSAGES,
  })
  await monitor.sample()
  await monitor.sample()
  monitor.stop()
  return { raised, monitor }
}

test('a machine with enough of everything raises no alarm', async () => {
  expect((await alarmsUnder({})).raised).toEqual([])
})

test('an alarm is reported as near before it is raised (AUTOCOPY-2)', async () => {
  const { availableBytes, totalBytes } = await freeDiskSpace(tmpdir())
  const diskFreeBytesMin = availableBytes - Math.min(200 * MIB, totalBytes / 5)
  vi.spyOn(process.memoryUsage, 'rss').mockReturnValue(900 * MIB)
  vi.spyOn(process, 'memoryUsage').mockReturnValue({ ...process.memoryUsage(), heapTotal: 900 * MIB })

  const short = await alarmsUnder({ diskFreeBytesMin, memoryAbsolute: 1000 * MIB })
  const ample = await alarmsUnder({ memoryAbsolute: 1200 * MIB })

  expect(short.raised).toEqual([])
  expect(short.monitor.nearAlarms).toEqual(['memory', 'disk'])
  expect(ample.monitor.nearAlarms).toEqual([])
})

test('more memory than the watermark allows raises the alarm once', async () => {
  const { raised, monitor } = await alarmsUnder({ memoryAbsolute: 1 })
  expect(raised).toEqual(['memory true'])
  expect(monitor.alarms).toEqual(['memory'])
})

test.each([
  ['a start would need more than the memory of the machine', { recoveryBytes: totalmem() }, ['memory']],
  ['the message log can index no more', { isIndexFull: true }, ['memory']],
  ['a start would only exceed the watermark', { recoveryBytes: memoryBytes() / 4 }, []],
])('below the watermark, a backlog for which %s has these alarms until it is gone', async (_, backlog, alarms) => {
  const stores = { ...NO_MESSAGES, ...backlog }
  const limits = { ...PLENTY, memoryAbsolute: Math.max(memoryBytes() / 4, 1.5 * process.memoryUsage.rss()) }
  const monitor = new ResourceMonitor({ limits, broker: DEAF, stores, collect: () => {} })
  monitor.stop()
  expect(monitor.alarms).toEqual(alarms)

  Object.assign(stores, NO_MESSAGES)
  await monitor.sample()
  expect(monitor.alarms).toEqual([])
})

test('the memory of messages that have gone is given back, which ends the alarm', async () => {
  collectGarbage() // Freeing the garbage of earlier tests must not end the alarm.
  let messages = Array.from({ length: 256 }, () => Buffer.alloc(1_048_576, 1))
  const memoryAbsolute = process.memoryUsage.rss() - 128 * 1_048_576
  expect(messages).toHaveLength(256)
  messages = []
  const monitor = new ResourceMonitor({ limits: { ...PLENTY, memoryAbsolute }, broker: DEAF, stores: NO_MESSAGES })
  await vi.waitUntil(() => monitor.alarms.length === 0, 5_000)
  monitor.stop()
})

test('memory that is free again and stays with the process raises no alarm until it is used', async () => {
  const { memoryUsage } = process
  const usage = { rss: 400, heapTotal: 20, heapUsed: 10, external: 300, arrayBuffers: 0 }
  process.memoryUsage = Object.assign(() => usage, { rss: () => usage.rss })
  const monitor = new ResourceMonitor({ limits: { ...PLENTY, memoryAbsolute: 350 }, broker: DEAF, stores: NO_MESSAGES })
  const alarms = [300, 100, 240, 290].map((external) => {
    usage.external = external
    void monitor.sample()
    return monitor.alarms.length
  })
  monitor.stop()
  process.memoryUsage = memoryUsage
  expect(alarms).toEqual([1, 0, 0, 1])
})

test('freed memory that the system has taken back is not subtracted from the resident size again', () => {
  const { memoryUsage } = process
  const usage = { rss: 100, heapTotal: 20, heapUsed: 10, external: 0, arrayBuffers: 0 }
  process.memoryUsage = Object.assign(() => usage, { rss: () => usage.rss })
  const monitor = new ResourceMonitor({ limits: { ...PLENTY, memoryAbsolute: 350 }, broker: DEAF, stores: NO_MESSAGES })
  const alarms = [800, 450, 240].map((external) => {
    Object.assign(usage, { external, rss: 100 + external })
    void monitor.sample()
    return monitor.alarms.length
  })
  monitor.stop()
  process.memoryUsage = memoryUsage
  expect(alarms).toEqual([1, 1, 0])
})

test("the I/O threads' memory is not taken for fragmentation, and they are asked to collect it", () => {
  const { memoryUsage } = process
  const usage = { rss: 200, heapTotal: 20, heapUsed: 10, external: 130, arrayBuffers: 0 }
  process.memoryUsage = Object.assign(() => usage, { rss: () => usage.rss })
  let nowMs = 0
  vi.spyOn(Date, 'now').mockImplementation(() => nowMs)
  const monitor = new ResourceMonitor({ limits: { ...PLENTY, memoryAbsolute: 350 }, broker: DEAF, stores: NO_MESSAGES })
  const threads = { usedBytes: 0, collectGarbage: vi.fn() }
  monitor.threads = threads
  usage.rss = 400
  const alarms = [200, 200, 50].map((usedBytes) => {
    threads.usedBytes = usedBytes
    nowMs += 3_000
    void monitor.sample()
    return monitor.alarms.length
  })
  monitor.stop()
  process.memoryUsage = memoryUsage
  expect(alarms).toEqual([1, 1, 0])
  expect(threads.collectGarbage).toHaveBeenCalled()
})

test('an alarm that only fragmentation causes ends, and returns when the process grows or uses the memory', () => {
  const { memoryUsage } = process
  const usage = { rss: 200, heapTotal: 20, heapUsed: 10, external: 130, arrayBuffers: 0 }
  process.memoryUsage = Object.assign(() => usage, { rss: () => usage.rss })
  let nowMs = 0
  vi.spyOn(Date, 'now').mockImplementation(() => nowMs)
  const monitor = new ResourceMonitor({ limits: { ...PLENTY, memoryAbsolute: 350 }, broker: DEAF, stores: NO_MESSAGES })
  const alarmsAround = (change) => {
    Object.assign(usage, change)
    return [0, 3_000].map((ms) => {
      nowMs += ms
      void monitor.sample()
      return monitor.alarms.length
    })
  }
  const alarms = [{ rss: 400 }, {}, { rss: 420 }, { external: 290 }, { rss: 700, external: 130 }].map(alarmsAround)
  monitor.stop()
  process.memoryUsage = memoryUsage
  expect(alarms).toEqual([
    [1, 0],
    [0, 0],
    [1, 0],
    [1, 1],
    [1, 1],
  ])
})

test('under a watermark near the size of an idle node, the alarm ends once the messages are gone', () => {
  const { memoryUsage } = process
  const usage = { rss: 103 * MIB, heapTotal: 25 * MIB, heapUsed: 20 * MIB, external: 5 * MIB, arrayBuffers: 0 }
  process.memoryUsage = Object.assign(() => usage, { rss: () => usage.rss })
  let nowMs = 0
  vi.spyOn(Date, 'now').mockImplementation(() => nowMs)
  const limits = { ...PLENTY, memoryAbsolute: 105 * MIB }
  const monitor = new ResourceMonitor({ limits, broker: DEAF, stores: NO_MESSAGES })
  const alarmsAfter = (change) => {
    Object.assign(usage, change)
    for (const ms of [0, 3_000]) {
      nowMs += ms
      void monitor.sample()
    }
    return monitor.alarms
  }
  const withMessages = alarmsAfter({ rss: 195 * MIB, heapTotal: 35 * MIB, external: 85 * MIB })
  const afterPurge = alarmsAfter({ rss: 115 * MIB, external: 5 * MIB })
  monitor.stop()
  process.memoryUsage = memoryUsage
  expect(withMessages).toEqual(['memory'])
  expect(afterPurge).toEqual([])
})

test.each([
  [40, ['memory']],
  [55, []],
])('after untouched buffers are freed, the heap is compared with a watermark of %i', (memoryAbsolute, alarms) => {
  const { memoryUsage } = process
  const usage = { rss: 100, heapTotal: 60, heapUsed: 50, external: 500, arrayBuffers: 0 }
  process.memoryUsage = Object.assign(() => usage, { rss: () => usage.rss })
  const monitor = new ResourceMonitor({ limits: { ...PLENTY, memoryAbsolute }, broker: DEAF, stores: NO_MESSAGES })
  usage.external = 10
  void monitor.sample()
  monitor.stop()
  process.memoryUsage = memoryUsage
  expect(monitor.alarms).toEqual(alarms)
})

test('less free disk than the limit raises the alarm once', async () => {
  expect((await alarmsUnder({ diskFreeBytesMin: Number.MAX_SAFE_INTEGER })).raised).toEqual(['disk true'])
})

test('who waits for room on a disk that is not full has a quota: publishers are blocked, and the other nodes know', async () => {
  const stores = { ...NO_MESSAGES, isDiskFull: true }
  const monitor = new ResourceMonitor({ limits: PLENTY, broker: DEAF, stores })
  await monitor.sample()
  expect([monitor.alarms, monitor.reportedAlarms]).toEqual([['disk'], ['disk']])
  stores.isMetadataFull = true
  monitor.checkMetadataSpace()
  expect([monitor.alarms, monitor.reportedAlarms]).toEqual([['disk'], ['disk', 'diskFull']])
  Object.assign(stores, NO_MESSAGES)
  await monitor.sample()
  monitor.stop()
  expect(monitor.reportedAlarms).toEqual([])
})

test('publishers are blocked while there still is room for a segment of the log', () => {
  expect(diskFreeLimitBytes({ diskFreeBytesMin: 50_000_000 })).toBeGreaterThan(SEGMENT_BYTES)
  expect(diskFreeLimitBytes({ diskFreeBytesMin: 2_000_000_000 })).toBe(2_000_000_000)
})

test('an alarm of another node blocks as well, until it is over; it is not our own', async () => {
  const raised: string[] = []
  const others = new Set<'memory' | 'disk'>(['memory'])
  const monitor = new ResourceMonitor({
    limits: PLENTY,
    broker: { setWatermark: () => {}, setAlarm: (kind, isRaised) => raised.push(`${kind} ${isRaised}`) },
    stores: NO_MESSAGES,
    others: { alarms: () => others, tell: () => {} },
  })
  await monitor.sample()
  await monitor.sample()
  expect(monitor.alarms).toEqual([])
  others.clear()
  await monitor.sample()
  monitor.stop()
  expect(raised).toEqual(['memory true', 'memory false'])
})

test('the other nodes are told at once of an alarm here, and of its end', async () => {
  let told = 0
  const tell = () => {
    told += 1
  }
  const limits = { ...PLENTY, memoryAbsolute: 1 }
  const monitor = new ResourceMonitor({
    limits,
    broker: DEAF,
    stores: NO_MESSAGES,
    others: { alarms: () => new Set(), tell },
  })
  await monitor.sample()
  expect([monitor.alarms, told]).toEqual([['memory'], 1])
  limits.memoryAbsolute = Number.MAX_SAFE_INTEGER
  await monitor.sample()
  monitor.stop()
  expect([monitor.alarms, told]).toEqual([[], 2])
})

test("the relative watermark is a share of the cgroup's limit, and not of its reservation", () => {
  vi.spyOn(process, 'constrainedMemory').mockReturnValue(128 * MIB) // Node.js reports the lower of the two.
  const totalBytes = new TotalMemory().bytes
  expect(memoryLimitBytes({ ...PLENTY, memoryRelative: 0.8 })).toBe(Math.floor(0.8 * totalBytes))
})

test.each([
  [128, 90, [expect.stringContaining('give the node at least 256 MiB')]],
  [1024, 100, [expect.stringContaining('set it to at least 160 MiB')]],
  [256, 179, []],
])('a start with %i MiB and a watermark of %i MiB logs what is missing', (totalMib, watermarkMib, expected) => {
  const lines = []
  const log = { ...SILENT_LOG, warn: (text) => lines.push(text), error: (text) => lines.push(text) }
  logScarceMemory({ ...PLENTY, memoryAbsolute: watermarkMib * MIB }, log, totalMib * MIB)
  expect(lines).toEqual(expected)
})

test("the watermark and all that is derived from it follow the container's limit, up and down", () => {
  const total = vi.spyOn(TotalMemory.prototype, 'bytes', 'get').mockReturnValue(1000 * MIB)
  const [shares, derived, warnings] = [[], [], []]
  const limits = { ...PLENTY, memoryRelative: 0.4 }
  const monitor = new ResourceMonitor({
    limits,
    broker: { ...DEAF, setWatermark: (bytes) => shares.push(bytes / MIB) },
    stores: NO_MESSAGES,
    watermarkChanged: (bytes) => derived.push(bytes / MIB),
    heapBytesMax: 2000 * MIB,
    collect: () => {},
    log: { ...SILENT_LOG, warn: (text) => warnings.push(text) },
  })
  for (const totalMib of [4000, 4000, 500, 10_000]) {
    total.mockReturnValue(totalMib * MIB)
    void monitor.sample()
  }
  limits.memoryRelative = 0
  void monitor.sample()
  monitor.stop()

  expect(shares, 'the shares stay within the heap').toEqual([400, 1600, 1600, 200, 2000, 0])
  expect(derived, 'a watermark that only blocks publishers is left out').toEqual([400, 1600, 200, 4000])
  expect(warnings.filter((text) => text.includes('restart the node'))).toHaveLength(1)
})

test('a relative watermark is a share of total_memory_available_override_value', () => {
  expect(memoryLimitBytes({ ...PLENTY, memoryRelative: 0.5, memoryAvailable: 1000 * MIB })).toBe(500 * MIB)
})

test('the absolute watermark takes the place of the relative one', () => {
  expect(memoryLimitBytes({ ...PLENTY, memoryAbsolute: 5 })).toBe(5)
})

test('the full heap of another node stops new definitions on this one, and is reported to the others', () => {
  const others = { alarms: () => new Set(['heapFull']), tell: () => {} }
  const roomy = new ResourceMonitor({ limits: PLENTY, broker: DEAF, stores: NO_MESSAGES, others })
  const full = new ResourceMonitor({ limits: PLENTY, broker: DEAF, stores: NO_MESSAGES, heapBytesMax: 1_000_000 })
  for (const monitor of [roomy, full]) monitor.stop()
  expect([roomy.isHeapFull, roomy.reportedAlarms]).toEqual([true, []])
  expect(full.reportedAlarms).toContain('heapFull')
})

test('a heap near its limit raises the alarm far below the watermark, and the shares follow the heap', () => {
  const watermarks = []
  const broker = { ...DEAF, setWatermark: (bytes) => watermarks.push(bytes) }
  const monitor = new ResourceMonitor({ limits: PLENTY, broker, stores: NO_MESSAGES, heapBytesMax: 1_000_000 })
  monitor.stop()
  expect([monitor.alarms, monitor.isHeapFull, watermarks]).toEqual([['memory'], true, [1_000_000]])
})

/** Records the headrooms, and reports that a vhost is blocked for memory if `isBlocked`. */
function fakeVhosts(isBlocked: boolean) {
  return { sampleMemory: vi.fn(), sampleDisk: vi.fn(), block: vi.fn(), has: () => isBlocked, alarms: [] }
}

test("the vhosts get the space above the disk's limit, and the other nodes learn of a change at once", async () => {
  const vhosts = fakeVhosts(false)
  vhosts.sampleDisk.mockReturnValue(true)
  const ofOthers = [{ vhost: 'shop', resource: 'disk' }]
  const others = { alarms: () => new Set(), vhostAlarms: () => ofOthers, tell: vi.fn() }
  const limits = { ...PLENTY, diskFreeBytesMin: 100 * MIB }
  const monitor = new ResourceMonitor({ limits, broker: DEAF, stores: NO_MESSAGES, others, vhosts })
  await monitor.sample()
  monitor.stop()

  expect(vhosts.sampleDisk).toHaveBeenLastCalledWith(monitor.diskFreeBytes - 100 * MIB)
  expect(vhosts.block).toHaveBeenLastCalledWith(ofOthers)
  expect(others.tell).toHaveBeenCalled()
})

test.each([
  [1.2, false, ['memory']],
  [1.2, true, []],
  [1.5, true, ['memory']],
])(
  "at %f times the watermark, with a blocked vhost: %s, the node's alarms are %j",
  async (factor, isBlocked, alarms) => {
    const watermarkBytes = 600 * MIB
    vi.spyOn(process.memoryUsage, 'rss').mockReturnValue(factor * watermarkBytes)
    const limits = { ...PLENTY, memoryAbsolute: watermarkBytes }
    const monitor = new ResourceMonitor({ limits, broker: DEAF, stores: NO_MESSAGES, vhosts: fakeVhosts(isBlocked) })
    await monitor.sample()
    monitor.stop()
    expect(monitor.alarms).toEqual(alarms)
  },
)

test("a vhost's alarm that only fragmentation causes ends, although it has kept the node's alarm from being raised", () => {
  const { memoryUsage } = process
  const usage = { rss: 200 * MIB, heapTotal: 20 * MIB, heapUsed: 10 * MIB, external: 130 * MIB, arrayBuffers: 0 }
  process.memoryUsage = Object.assign(() => usage, { rss: () => usage.rss })
  let nowMs = 0
  vi.spyOn(Date, 'now').mockImplementation(() => nowMs)
  const vhosts = fakeVhosts(true)
  const limits = { ...PLENTY, memoryAbsolute: 350 * MIB }
  const monitor = new ResourceMonitor({ limits, broker: DEAF, stores: NO_MESSAGES, vhosts })

  usage.rss = 400 * MIB
  const samples = [0, 3_000].map((ms) => {
    nowMs += ms
    void monitor.sample()
    return { headroomMib: vhosts.sampleMemory.mock.lastCall[0] / MIB, alarms: monitor.alarms }
  })
  monitor.stop()
  process.memoryUsage = memoryUsage

  expect(samples).toEqual([
    { headroomMib: 0, alarms: [] },
    { headroomMib: 150, alarms: [] },
  ])
})

test("a blocked vhost does not delay the node's alarm beyond 85 % of the configured total memory", () => {
  vi.spyOn(process.memoryUsage, 'rss').mockReturnValue(720 * MIB)
  const limits = { ...PLENTY, memoryAbsolute: 600 * MIB, memoryAvailable: 800 * MIB }
  const monitor = new ResourceMonitor({ limits, broker: DEAF, stores: NO_MESSAGES, vhosts: fakeVhosts(true) })
  monitor.stop()
  expect(monitor.alarms).toEqual(['memory'])
})

/** The free space of an absent directory is unknown, which sets no limit. */
const AMPLE = { ...PLENTY, memoryAbsolute: 65_536 * MIB, dataDirectory: `${tmpdir()}/absent/directory` }
const LITTLE_DISK = {
  ...AMPLE,
  dataDirectory: tmpdir(),
  diskFreeBytesMin: (await freeDiskSpace(tmpdir())).availableBytes - 2048 * MIB,
}

test.each([
  { node: 'an idle node', workMs: 1, limits: PLENTY, samples: 1 },
  { node: 'a busy node with ample resources', workMs: 10, limits: AMPLE, samples: 2 },
  { node: 'a busy node with little memory', workMs: 10, limits: { ...AMPLE, memoryAbsolute: 4096 * MIB }, samples: 8 },
  { node: 'a busy node with little disk space', workMs: 10, limits: LITTLE_DISK, samples: 8 },
  { node: 'an idle node with an alarm', workMs: 1, limits: { ...PLENTY, memoryAbsolute: 1 }, samples: 8 },
])('$node takes $samples samples in eight periods', async ({ workMs, limits, samples }) => {
  const setTimer = vi.spyOn(globalThis, 'setInterval')
  const utilization = vi.spyOn(performance, 'eventLoopUtilization')
  const others = { alarms: vi.fn(() => new Set()), vhostAlarms: () => [], tell: () => {} }
  const heapBytesMax = 2 * AMPLE.memoryAbsolute
  const monitor = new ResourceMonitor({ limits, broker: DEAF, stores: NO_MESSAGES, others, heapBytesMax })
  await monitor.sample()
  const sample = vi.spyOn(monitor, 'sample')
  const [endPeriod] = setTimer.mock.lastCall
  others.alarms.mockClear()

  for (let period = 1; period <= 8; period += 1) {
    utilization.mockReturnValue({ active: period * workMs })
    endPeriod()
  }
  monitor.stop()

  expect(sample).toHaveBeenCalledTimes(samples)
  expect(others.alarms, 'the alarms of other nodes apply in each period').toHaveBeenCalledTimes(8)
})

test('a heap limit far below the watermark does not pause automatic copies for good', async () => {
  const monitor = new ResourceMonitor({ limits: AMPLE, broker: DEAF, stores: NO_MESSAGES, heapBytesMax: 4096 * MIB })
  await monitor.sample()
  monitor.stop()

  expect(monitor.nearAlarms).toEqual([])
})
