import { ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { Alarms } from './node/alarms.ts'
import { VhostPressure } from './vhost-pressure.ts'

const MIB = 2 ** 20
/** Its margin is 150 MiB. */
const WATERMARK = 1000 * MIB

/** Each vhost has one queue, and uses the given MiB of both memory and disk. */
function open(mibByVhost, messageMibByVhost = mibByVhost) {
  const time = new ManualTime()
  const memory = new NodeMemory(time)
  const alarms = new Alarms()
  const metadata = {
    queueCount: Object.keys(mibByVhost).length,
    queueCountIn: () => 1,
  }
  const broker = {
    memory,
    setVhostAlarms: (all) => alarms.setOfVhosts(all),
    listVhostUse: () =>
      Object.entries(mibByVhost).map(([vhost, mib]) => ({
        vhost,
        memoryBytes: mib * MIB,
        messageBytes: messageMibByVhost[vhost] * MIB,
        diskBytes: mib * MIB,
      })),
  }
  const pressure = new VhostPressure({ broker, metadata: { current: metadata }, clock: time, log: SILENT_LOG })
  const blockedAt = (headroomMib, resource = 'memory') => {
    if (resource === 'memory') pressure.sampleMemory(headroomMib * MIB, WATERMARK)
    else pressure.sampleDisk(headroomMib * MIB)
    return pressure.alarms.filter((alarm) => alarm.resource === resource).map(({ vhost }) => vhost)
  }
  return { time, memory, alarms, metadata, pressure, blockedAt }
}

test('vhosts are blocked in the order of their use, and a modest one never (PRESSURE-1)', () => {
  const { blockedAt } = open({ medium: 200, large: 600, modest: 10 })
  expect(blockedAt(150)).toEqual([])
  expect(blockedAt(149)).toEqual(['large'])
  expect(blockedAt(50)).toEqual(['large'])
  expect(blockedAt(49)).toEqual(['large', 'medium'])
  expect(blockedAt(0)).toEqual(['large', 'medium'])
})

test.each([
  ['a tenth of the greatest use', 100_000, 10_000],
  ['256 MiB', 1_000, 256],
  ["the vhost's own use on a small disk", 100, 100],
])('the margin for disk space is %s (PRESSURE-1)', (_, usedMib, marginMib) => {
  const { blockedAt } = open({ large: usedMib, modest: 1 })
  expect(blockedAt(marginMib, 'disk')).toEqual([])
  expect(blockedAt(marginMib - 1, 'disk')).toEqual(['large'])
})

test('the only vhost that has queues is never blocked before the node (PRESSURE-2)', () => {
  expect(open({ only: 600 }).blockedAt(1)).toEqual([])
})

test('a vhost is not named for a shortage that is greater than all it holds (PRESSURE-2)', () => {
  const { blockedAt } = open({ large: 600, modest: 1 })
  expect(blockedAt(-600, 'disk')).toEqual([])
  expect(blockedAt(-599, 'disk')).toEqual(['large'])
})

test('no vhost is blocked for a watermark that only blocks publishers', () => {
  const stopped = open({ large: 600, modest: 1 })
  stopped.memory.setWatermark(0)
  expect(stopped.blockedAt(1)).toEqual([])
})

test('an alarm keeps its start time, and ends a quarter above its threshold or with its cause (PRESSURE-3)', () => {
  const uses = { large: 600, modest: 1 }
  const { time, pressure, blockedAt } = open(uses)
  const sinceMs = time.wallMs()
  blockedAt(100)
  time.advance(1_000)
  expect(blockedAt(187)).toEqual(['large'])
  expect(pressure.alarms).toEqual([{ vhost: 'large', resource: 'memory', sinceMs }])
  expect(blockedAt(188)).toEqual([])

  expect(blockedAt(100)).toEqual(['large'])
  uses.large = 79
  expect(blockedAt(100), 'although the process has returned no memory').toEqual([])
})

test('a sample reports a change when one alarm replaces another', () => {
  const uses = { first: 600, second: 1 }
  const { pressure } = open(uses)
  expect(pressure.sampleDisk(0)).toBe(true)
  expect(pressure.sampleDisk(0)).toBe(false)
  Object.assign(uses, { first: 1, second: 600 })
  expect(pressure.sampleDisk(0)).toBe(true)
})

test('a vhost with a memory alarm may hold only a quarter of a share (VHOST-MEMORY-3)', () => {
  const { memory, blockedAt } = open({ large: 600, modest: 1 })
  memory.setLimit('subscription', 1000)
  const [large, modest] = [memory.open('large'), memory.open('modest')]
  blockedAt(100)
  expect(large.freeBytes('subscription')).toBe(250)
  expect(modest.freeBytes('subscription')).toBe(1000)

  blockedAt(500)
  expect(large.freeBytes('subscription')).toBe(1000)
})

test("the reason names the vhost and the resources of all nodes' alarms, and fits a short string", () => {
  const { alarms, pressure, blockedAt } = open({ large: 600, modest: 1 })
  const long = 'é'.repeat(127)
  blockedAt(100)
  pressure.block([
    { vhost: 'large', resource: 'disk' },
    { vhost: long, resource: 'disk' },
  ])
  expect(alarms.reasonFor('large')).toBe("low on memory & disk in vhost 'large'")
  expect(alarms.reasonFor('modest')).toBeUndefined()
  expect(Buffer.byteLength(alarms.reasonFor(long))).toBeLessThanOrEqual(255)
})

test('an overrun of the open queues blocks only its vhost, until the excess is returned (PRESSURE-4)', () => {
  const { memory, pressure, blockedAt } = open({ fleet: 1, modest: 1 })
  memory.setLimit('queue', 1000)
  const queues = memory.open('fleet').lease('queue')
  queues.resizeAdmitted(1000)
  expect(blockedAt(500)).toEqual([])

  memory.vhost('fleet').beginQueueOverrun()
  queues.resizeAdmitted(1100)
  expect([pressure.sampleMemory(500 * MIB, WATERMARK), pressure.sampleMemory(500 * MIB, WATERMARK)]).toEqual([
    true,
    false,
  ])
  expect(blockedAt(500)).toEqual(['fleet'])
  expect([pressure.has('memory'), memory.hasVhostUnderPressure]).toEqual([false, false])

  queues.resizeAdmitted(1000)
  expect(blockedAt(500), 'although the share is still full').toEqual([])
})

test('a memory sample reports whether it has changed the alarms', () => {
  const { pressure } = open({ smallest: 16, modest: 1 })

  expect([1, 1, 500].map((mib) => pressure.sampleMemory(mib * MIB, WATERMARK))).toEqual([true, false, true])
})

test('an overrun that replaces that of another vhost is a change (PRESSURE-4)', () => {
  const { pressure, memory } = open({})

  for (const vhost of ['first', 'second']) {
    memory.reviewQueueOverruns = () => [vhost]
    expect(pressure.sampleMemory(WATERMARK, WATERMARK)).toBe(true)
  }
})

test('a shortage and 100 overruns raise 64 alarms', () => {
  const { memory, blockedAt } = open({ large: 600, modest: 1 })
  memory.reviewQueueOverruns = () => Array.from({ length: 100 }, (_, n) => `vhost ${n}`)

  expect(blockedAt(1)).toHaveLength(64)
})

test('each alarm is logged once while it lasts', () => {
  const { time, memory, metadata } = open({ large: 600, modest: 1 })
  const logged: string[] = []
  const log = { warn: (_text, { vhost }) => logged.push(vhost) }
  const broker = { memory, listVhostUse: () => [{ vhost: 'large', memoryBytes: 600 * MIB, messageBytes: 600 * MIB }] }
  const pressure = new VhostPressure({ broker, metadata: { current: metadata }, clock: time, log })
  memory.reviewQueueOverruns = () => ['modest']

  for (let sample = 0; sample < 2; sample += 1) pressure.sampleMemory(MIB, WATERMARK)

  expect(logged.sort()).toEqual(['large', 'modest'])
})

test('the alarm of a vhost with many consumers ends with its backlog, and its shares stay reduced (PRESSURE-5)', () => {
  const messageMib = { large: 100, other: 0 }
  const { blockedAt, memory } = open({ large: 600, other: 1 }, messageMib)
  const large = memory.vhost('large')
  expect(blockedAt(1)).toEqual(['large'])

  messageMib.large = 0

  expect(blockedAt(1)).toEqual([])
  expect(large.isUnderPressure).toBe(true)
})
