import { ManualTime } from '@warren/fakes'
import { fail, SeededRandom } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { MemoryDiskStore } from '../test-support/memory-disk-store.ts'
import { HEARTBEAT_SETTINGS, peerOf, recordedLog } from '../test-support/scripted-node.ts'
import { foundedLog, SELF } from '../test-support/stored-log.ts'
import { addVhost } from '../test-support/test-cluster.ts'
import { BLANK_RECOVERY } from './interfaces/raft-store.ts'
import { MetadataService } from './metadata-service.ts'

const member = (id, fields) => ({
  kind: 'addMember',
  ...peerOf(id),
  role: 'disc',
  featureFlags: FEATURE_FLAG_NAMES,
  ...fields,
})
const nodeUp = (id) => ({
  ...SELF,
  ...peerOf(id),
  kind: 'nodeUp',
  node: id,
  reachableNodes: [],
  featureFlags: FEATURE_FLAG_NAMES,
})

/** The service of `a`, by default the only voter. Its peers send only the messages that the test delivers. */
function started(options = {}) {
  const time = new ManualTime({ soonIsTimer: true })
  const store = new MemoryDiskStore(time)
  const log = recordedLog()
  const lanes = {
    send: vi.fn(),
    setPeers: vi.fn(),
    watchExits: vi.fn(),
    ask: vi.fn((_peer, _question, done) => time.soon(() => done(fail({ kind: 'timeout' })))),
  }
  const service = new MetadataService({
    self: SELF,
    store,
    recovery: foundedLog(),
    contacts: [],
    lanes,
    clock: time,
    timers: time,
    random: new SeededRandom(1),
    log,
    ...options,
  })
  const events = []
  service.onPartition(({ kind }) => events.push(kind))
  service.onDeclaredDown((reason) => events.push(reason))

  /** Calls a method with a callback, and returns the list of the callback's results. */
  const call = (method, ...args) => {
    const results = []
    service[method](...args, (result) => results.push(result))
    time.advance(20)
    return results
  }
  const heartbeat = (fields) =>
    lanes.listener.onMessage('b', {
      kind: 'heartbeat',
      ...peerOf('b'),
      incarnation: 1,
      lineage: 0,
      reachableNodes: [],
      alarms: [],
      ...HEARTBEAT_SETTINGS,
      ...fields,
    })
  const heartbeats = () =>
    lanes.send.mock.calls.map(([, message]) => message).filter(({ kind }) => kind === 'heartbeat')
  return { time, store, log, lanes, service, events, call, heartbeat, heartbeats, starts: call('start', 60_000) }
}

function asStandby() {
  return {
    self: { ...SELF, site: 'west' },
    recovery: foundedLog({ self: { ...SELF, ...peerOf('b') }, voters: 'b', commands: [member('a', { site: 'west' })] }),
  }
}

test('a stopped service has no timers and no lanes, refuses requests, and can be stopped again', () => {
  const { time, lanes, call } = started()
  expect(call('stop')).toHaveLength(1)

  expect(time.pendingTimers).toBe(0)
  expect(lanes.listener).toBeUndefined()
  expect(call('propose', addVhost('v'))).toMatchObject([fail({ kind: 'unavailable', isNotSubmitted: true })])
  expect(call('promoteSite', {})).toMatchObject([fail({ kind: 'unavailable' })])
  expect(call('stop')).toHaveLength(1)
})

test('a node that waits for a majority is not current, and a stop ends its start', () => {
  const { service, time, starts, call } = started({ recovery: foundedLog({ voters: 'abc' }) })
  expect(service.isCurrent(time.nowMs())).toBe(false)

  call('announce')
  call('stop')
  expect(starts).toEqual([fail({ kind: 'stopped' })])
  expect(service.vitals('a').isRunning).toBe(false)
})

test('a node is not notified of the nodeDown of its own stop, and refuses a promotion meanwhile', () => {
  const { service, events, call } = started({
    recovery: foundedLog({ commands: [member('b', { role: 'ram' }), nodeUp('b')] }),
  })
  call('announce')
  call('stop')

  expect(service.current.member('a').running).toBe(false)
  expect(events).toEqual([])
  expect(call('promoteSite', {})).toMatchObject([fail({ kind: 'unavailable' })])
})

test('a removed node is notified, and stops without a handover', () => {
  const { events, call, lanes } = started({ recovery: foundedLog({ commands: [member('b'), nodeUp('b')] }) })
  call('propose', { kind: 'removeMember', id: 'a' })

  expect(events).toEqual(['removed'])
  expect(call('stop')).toHaveLength(1)
  expect(lanes.listener).toBeUndefined()
})

test('a node that was declared unreachable proposes its return', () => {
  const { service, time, call } = started()
  call('announce')
  call('propose', { kind: 'nodeUnreachable', node: 'a', incarnation: 1, returns: 0 })
  time.advance(200)

  expect(service.current.member('a')).toMatchObject({ running: true, returns: 1 })
})

test('an absent member is declared down after the configured timeout', () => {
  const commands = [member('b'), nodeUp('b'), { kind: 'nodeUnreachable', node: 'b', incarnation: 1, returns: 0 }]
  const { service, time } = started({ recovery: foundedLog({ commands }), settings: { unreachableTimeoutMs: 200 } })
  expect(service.current.member('b').mayReturn).toBe(true)

  time.advance(400)
  expect(service.current.member('b').mayReturn).toBe(false)
})

test.each([
  [true, ['outranked', 'paused']],
  [false, ['outranked']],
])(
  'a node (announced: %s) that learns of a promotion reports %j, and notifies its peers at once',
  (isAnnounced, expected) => {
    const { call, heartbeat, heartbeats, events } = started()
    if (isAnnounced) call('announce')
    heartbeat()
    heartbeat({ knownPromotions: 1 })

    expect(events).toEqual(expected)
    expect(heartbeats().at(-1).knownPromotions).toBe(1)
  },
)

test.each([[[]], [['diskFull']]])(
  'a blocked store with the alarms %j is reported as one full disk, and refuses new definitions',
  (alarms) => {
    const { service, store, call, heartbeat, heartbeats } = started({ vitals: () => ({ alarms }) })
    heartbeat()
    store.fill()
    call('announce')
    service.sendVitals()

    expect(heartbeats().at(-1).alarms).toEqual(['diskFull'])
    expect(service.vitals('b').alarms).toEqual([])
    expect(call('propose', addVhost('v'))).toEqual([fail({ kind: 'diskFull', node: 'rabbit@a' })])
  },
)

test.each([
  ['a blank log', { recovery: BLANK_RECOVERY }],
  ['a log that ends before its lineage', { lineage: 5 }],
])('the start of a node with %s cannot be forced', (_, options) => {
  const { log } = started({ ...options, forced: { forget: [] } })

  expect(log.matching('cannot be forced')).toEqual([{ reason: 'this node has no metadata to start from' }])
})

test('a forced start sends its new lineage to the peers at once, and makes no snapshot', () => {
  const { service, heartbeats } = started({ contacts: [peerOf('b')], forced: { forget: [] } })

  expect(service.status().lineage).not.toBe(0)
  expect(new Set(heartbeats().map(({ lineage }) => lineage))).toEqual(new Set([service.status().lineage]))
  expect(service.status().snapshotIndex).toBe(0)
})

test('a node that reaches none of the other voters reports its isolation', () => {
  const { service, time } = started({ recovery: foundedLog({ voters: 'abc' }) })
  const isolated = vi.fn()
  service.onIsolated(isolated)
  time.advance(1500)

  expect(isolated).toHaveBeenCalledTimes(1)
})

describe('a standby member without a leader', () => {
  test.each([{ hasLostHistory: true }, { forced: { forget: [] } }])('does not start with %j', (options) => {
    const { time, starts } = started({ ...asStandby(), ...options })
    time.advance(200)

    expect(starts).toEqual([])
  })

  test('starts, then fails barriers at once and checks its membership', () => {
    const { service, time, lanes, call } = started(asStandby())
    lanes.ask.mockClear()
    time.advance(2200)

    expect(service.isStandby).toBe(true)
    expect(call('barrier')).toMatchObject([{ kind: 'unavailable' }])
    expect(lanes.ask).toHaveBeenCalled()
  })

  test.each([
    [0, 2000],
    [3, 31_000],
  ])('that knows of %i promotions counts one more when it is promoted (PROMOTE-8)', (knownPromotions, waitMs) => {
    const { service, time, call, events, heartbeats } = started({ ...asStandby(), promotions: { knownPromotions } })
    time.advance(100)
    time.skip(waitMs)
    time.advance(0)
    call('promoteSite', { isForced: true, isDryRun: false })

    expect(heartbeats().at(-1).promotions).toBe(knownPromotions + 1)
    expect(events).toEqual(['siteChanged'])
    expect(service.isCurrent(time.nowMs()), 'it must restart first (LEARNER-5)').toBe(false)
  })
})

test.each([
  ['b', undefined],
  ['c', 'b'],
])('after the exit of %s, a follower of b has the leader %s', (exited, leader) => {
  const { service, lanes } = started({ recovery: foundedLog({ voters: 'abc' }), contacts: [peerOf('b'), peerOf('c')] })
  const message = { kind: 'heartbeat', from: 'b', to: 'a', term: 1, commitIndex: 0, commitTerm: 0, readRound: 0 }
  lanes.listener.onMessage('b', { kind: 'raft', lineage: 0, message })

  lanes.listener.onConnected(exited)
  lanes.listener.onDisconnected(exited, 'refused')

  expect(service.leaderId).toBe(leader)
})

test('a follower does not campaign because of its own stall', () => {
  const { service, time } = started({ recovery: foundedLog({ voters: 'abc' }) })
  time.skip(5000)
  time.advance(0)

  expect(service.status().raftRole).toBe('follower')
})
