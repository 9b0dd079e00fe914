/** A memory alarm ends soon after its cause, with a simulated process and clock. */
import { tmpdir } from 'node:os'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { ResourceMonitor } from './resource-monitor.ts'

const MIB = 1024 * 1024
const SAMPLE_MS = 250
const LIMITS = { memoryRelative: 1, memoryAbsolute: 300 * MIB, diskFreeBytesMin: 0, dataDirectory: tmpdir() }

afterEach(() => void vi.restoreAllMocks())

/** The process takes 100 MiB besides its buffers. Each collection frees the garbage, and takes these times. */
function start({ wallMs = 0, cpuMs = 0, inputMib = 0 } = {}) {
  const node = { nowMs: 0, messageMib: 0, garbageMib: 0, spareMib: 0, isVhostBlocked: false }
  const bufferBytes = () => (node.messageMib + node.garbageMib + node.spareMib) * MIB
  const rss = () => 100 * MIB + bufferBytes()
  const usage = () => ({
    rss: rss(),
    heapTotal: MIB,
    heapUsed: MIB,
    external: bufferBytes(),
    arrayBuffers: bufferBytes(),
  })
  const { memoryUsage } = process
  process.memoryUsage = Object.assign(usage, { rss })
  vi.spyOn(performance, 'now').mockImplementation(() => node.nowMs)
  vi.spyOn(Date, 'now').mockImplementation(() => node.nowMs)
  vi.spyOn(process, 'cpuUsage').mockReturnValue({ user: cpuMs * 1000, system: 0 })
  const collect = () => {
    node.garbageMib = 0
    node.nowMs += wallMs
  }

  const stores = {
    get memoryBytes() {
      return node.messageMib * MIB
    },
  }
  const vhosts = { sampleMemory() {}, sampleDisk() {}, block() {}, has: () => node.isVhostBlocked }
  const broker = { setWatermark() {}, setAlarm() {} }
  const monitor = new ResourceMonitor({ limits: LIMITS, broker, stores, vhosts, collect })
  monitor.input = { bytes: inputMib * MIB, limitBytes: 30 * MIB }
  onTestFinished(() => {
    monitor.stop()
    process.memoryUsage = memoryUsage
  })

  /** Applies the change, and returns for how much of the following time the node has a memory alarm. */
  return (change, durationMs) => {
    Object.assign(node, change)
    let alarmMs = 0
    for (let passedMs = 0; passedMs < durationMs; passedMs += SAMPLE_MS) {
      void monitor.sample()
      if (monitor.alarms.includes('memory')) alarmMs += SAMPLE_MS
      node.nowMs += SAMPLE_MS
    }
    return alarmMs
  }
}

test.each([
  ['was slow only because the machine was busy', 50, 1_750],
  ['took a second of CPU time', 1_000, 19_750],
])('the garbage of a purge, after a collection that %s (%i ms), blocks for %i ms', (_name, cpuMs, expectedMs) => {
  const alarmMsAfter = start({ wallMs: 1_000, cpuMs })
  expect(alarmMsAfter({ messageMib: 250, garbageMib: 50 }, SAMPLE_MS)).toBe(SAMPLE_MS)
  expect(alarmMsAfter({ messageMib: 0, garbageMib: 250 }, 30_000)).toBe(expectedMs)
})

test("the purge that ends a vhost's alarm does not block the other vhosts while its memory is freed", () => {
  const alarmMsAfter = start()
  expect(alarmMsAfter({ messageMib: 220, isVhostBlocked: true }, 1_000)).toBe(0)
  expect(alarmMsAfter({ messageMib: 0, spareMib: 220, isVhostBlocked: false }, 2_000), 'spare buffers').toBe(0)
  expect(alarmMsAfter({ spareMib: 0 }, 5_000), 'after the release').toBe(0)
  expect(alarmMsAfter({ spareMib: 220 }, 1_000), 'a later shortage that no vhost causes').toBe(1_000)
})

test.each([
  [5, 10, 3_000],
  [5, 0, 10_000],
  [20, 30, 10_000],
])('GUARD-4: an excess of %i MiB with %i MiB of partial messages blocks for %i ms', (excessMib, inputMib, alarmMs) => {
  expect(start({ inputMib })({ spareMib: 200 + excessMib }, 10_000)).toBe(alarmMs)
})
