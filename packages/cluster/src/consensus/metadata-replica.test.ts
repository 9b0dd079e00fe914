import { ManualTime } from '@warren/fakes'
import { fail, SILENT_LOG } from '@warren/kernel'
import { decodeProposal, FEATURE_FLAG_NAMES } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { MemoryDiskStore } from '../../test-support/memory-disk-store.ts'
import { peerOf } from '../../test-support/scripted-node.ts'
import { entryOf, foundedLog, SELF, snapshotOf } from '../../test-support/stored-log.ts'
import { addVhost } from '../../test-support/test-cluster.ts'
import { DEFAULT_CLUSTER_SETTINGS } from '../interfaces/metadata-access.ts'
import { MetadataReplica } from './metadata-replica.ts'
import { decodeBatch } from './proposals/proposal-forwarder.ts'

const FAILED = [fail({ kind: 'unavailable' })]
const EXCHANGE = {
  kind: 'declareExchange',
  vhost: '/',
  name: 'x',
  type: 'direct',
  durable: true,
  autoDelete: false,
  internal: false,
  arguments: [],
}
const ADD_LEARNER = [
  { kind: 'addLearner', peer: 'x' },
  { kind: 'addMember', ...peerOf('x'), role: 'disc', featureFlags: FEATURE_FLAG_NAMES },
]

/** The replica of `a`, with two applied entries. The test plays the other voters. */
function started(ids, changes = {}) {
  const time = new ManualTime({ soonIsTimer: true })
  const options = {
    self: SELF,
    store: new MemoryDiskStore(time),
    recovery: foundedLog({ voters: ids }),
    requests: { handle() {}, request: vi.fn(), forget: vi.fn() },
    clock: time,
    timers: time,
    random: { below: () => 0 },
    log: SILENT_LOG,
    settings: DEFAULT_CLUSTER_SETTINGS,
    leases: { leaseMs: 1000, inheritedLeaseMs: 1000 },
    lineage: 0,
    fullDisk() {},
    leaderChanged() {},
    onFailure() {},
    send: vi.fn(),
    tell: vi.fn(),
    membersChanged: vi.fn(),
    ...changes,
  }
  const replica = new MetadataReplica(options)
  const run = () => time.advance(20)
  replica.start()
  run()

  /** Calls a method with a callback, and returns the list of the callback's results. */
  const call = (method, ...args) => {
    const results = []
    replica[method](...args, (result) => results.push(result))
    run()
    return results
  }
  const receive = (message) => {
    replica.step({ from: 'b', to: 'a', term: 1, commitIndex: 0, commitTerm: 0, readRound: 0, ...message })
    run()
  }
  const tick = (ms) => {
    time.advance(ms)
    replica.tick(time.nowMs(), 1)
    run()
  }
  const sent = (kind) => options.send.mock.calls.flat().filter((message) => message.kind === kind)
  return { ...options, replica, run, call, receive, tick, sent }
}

/** `b` is the leader. */
function following(ids = 'abc') {
  const setup = started(ids)
  const { replica, receive, requests } = setup
  receive({ kind: 'heartbeat' })
  const append = (entry, commitIndex = entry.index) =>
    receive({
      kind: 'appendEntries',
      previousIndex: entry.index - 1,
      previousTerm: 1,
      entries: [entry],
      commitIndex,
      stableIndex: 0,
    })
  const install = (entry) => {
    const { state, configuration } = snapshotOf([...setup.recovery.entries, entry])
    receive({
      kind: 'installSnapshot',
      snapshotIndex: 3,
      snapshotTerm: 1,
      configuration,
      offset: 0,
      totalBytes: state.length,
      piece: state,
      done: true,
    })
  }
  /** The log entry for the last forwarded proposal. */
  const forwarded = (index) => ({
    index,
    term: 1,
    kind: 'command',
    data: decodeBatch(requests.request.mock.calls.at(-1)[2]).value[0],
  })
  const makeVisible = (index) => replica.visibility.receive('b', { kind: 'seen', lineage: 0, index })
  return { ...setup, append, install, forwarded, makeVisible }
}

test('one of several voters campaigns only after the election timeout', () => {
  const { replica, sent, tick } = started('ab')
  expect(replica.appliedIndex).toBe(2)

  for (let i = 0; i < 9; i += 1) tick(100)
  expect(sent('requestVote')).toEqual([])

  tick(100)
  expect(sent('requestVote')).toHaveLength(1)
})

test.each([
  ['their deadline', ({ tick }) => tick(10_000)],
  ['a stop', ({ replica }) => replica.stop()],
  ['the loss of the quorum', ({ replica }) => replica.failPending('cut off')],
  [
    'a failure of the store',
    ({ store, append }) => {
      store.failNext = true
      append(entryOf(4, addVhost('x')))
    },
  ],
])('pending proposals, responses and barriers fail at %s', (_, end) => {
  const setup = following()
  const applied = setup.call('propose', addVhost('v'))
  setup.append(setup.forwarded(3))
  const proposed = setup.call('propose', addVhost('w'))
  const read = setup.call('barrier')
  setup.tick(100)
  expect([...applied, ...proposed, ...read]).toEqual([])

  end(setup)
  expect(applied).toMatchObject(FAILED)
  expect(proposed).toMatchObject(FAILED)
  expect(read).toMatchObject([{ kind: 'unavailable' }])
})

test('a stopped replica refuses all requests, and applies nothing', () => {
  const { replica, call } = started('a')
  replica.propose(addVhost('v'), () => {})
  replica.stop()

  expect(call('propose', addVhost('w'))).toMatchObject(FAILED)
  expect(call('barrier')).toMatchObject([{ kind: 'unavailable' }])
  expect(replica.proposeConfiguration(...ADD_LEARNER, () => {})).toBe(false)
  expect([...replica.metadata.vhosts()]).toHaveLength(1)
})

test('a full disk does not prevent a deletion', () => {
  expect(
    started('a', { fullDisk: () => 'rabbit@a' }).call('propose', { kind: 'deleteVhost', name: '/' }),
  ).toMatchObject([{ ok: true }])
})

test('the commit latency is the time of the sync on a sole voter', () => {
  const { replica, store, call } = started('a')
  store.syncMs = 7
  call('propose', addVhost('v'))

  expect(replica.commitLatencyMs).toBe(7)
})

test('a proposal is forwarded with its limit as soon as there is a leader', () => {
  const { replica, requests, run, receive } = started('abc')
  replica.propose(addVhost('v'), () => {}, 7)
  run()
  expect(requests.request).not.toHaveBeenCalled()

  receive({ kind: 'heartbeat' })
  const [bytes] = decodeBatch(requests.request.mock.calls[0][2]).value
  expect(decodeProposal(bytes).value.countMax).toBe(7)
})

test.each([
  ['an exchange that exists', EXCHANGE, [{ ok: true }]],
  ['a user that is gone', { kind: 'deleteUser', name: 'guest' }, FAILED],
])('the outcome for %s is derived from the snapshot that includes its proposal', (_, command, expected) => {
  const { call, install, append, forwarded, tick, requests, makeVisible } = following()
  const outcomes = call('propose', command)
  install(forwarded(3))
  tick(100)
  expect(requests.request).toHaveBeenCalledTimes(2)

  append(forwarded(4))
  makeVisible(4)
  expect(outcomes).toMatchObject(expected)
  expect(requests.forget).toHaveBeenCalled()
})

test('a snapshot releases barriers, and is reported to the leader and as a change of members', () => {
  const { call, receive, sent, install, tell, membersChanged } = following()
  const read = call('barrier')
  receive({ kind: 'readIndexReply', context: sent('readIndex')[0].context, index: 3, granted: true })
  membersChanged.mockClear()
  install(entryOf(3, addVhost('v')))

  expect(read).toEqual([undefined])
  expect(tell.mock.calls.at(-1)).toMatchObject(['b', { index: 3 }])
  expect(membersChanged).toHaveBeenCalled()
})

test('a new leader receives the pending read and a report at once', () => {
  const { call, receive, sent, tell } = following()
  call('barrier')
  receive({ kind: 'heartbeat', from: 'c', term: 2 })

  expect(sent('readIndex')).toMatchObject([{ to: 'b' }, { to: 'c' }])
  expect(tell.mock.calls.at(-1)).toMatchObject(['c', { kind: 'applied' }])
})

test.each([
  [addVhost('v'), 0],
  [ADD_LEARNER[1], 1],
])('the command %j is reported as %i changes of members', (command, count) => {
  const { append, membersChanged } = following()
  membersChanged.mockClear()
  append(entryOf(3, command))

  expect(membersChanged).toHaveBeenCalledTimes(count)
})

describe('a configuration change', () => {
  test('is committed without a tick', () => {
    const { replica, call, run } = started('a')
    expect(call('proposeConfiguration', ...ADD_LEARNER)).toMatchObject([{ ok: true }])

    replica.changeVoters({ kind: 'remove', peer: 'x' })
    run()
    expect(replica.appliedIndex).toBe(replica.node.lastIndex)
  })

  test('that Raft refuses never gets an outcome', () => {
    const { call, tick } = following()
    const outcomes = call('proposeConfiguration', ...ADD_LEARNER)
    tick(20_000)

    expect(outcomes).toEqual([])
  })

  test('waits for the disk, and fails when the leader is deposed', () => {
    const { replica, store, call, tick, receive } = started('a')
    store.syncMs = 500
    const outcomes = call('proposeConfiguration', ...ADD_LEARNER)
    tick(100)
    expect(outcomes).toEqual([])

    receive({ kind: 'heartbeat', term: replica.node.term + 1 })
    tick(1000)
    expect(outcomes).toMatchObject(FAILED)
  })
})

describe('a new lineage', () => {
  test.each([
    ['abc', {}, false],
    ['bc', {}, false],
    ['ab', {}, true],
    ['abc', { takesOver: true }, true],
    ['abc', { promotesSite: true }, true],
  ])('after the voters %s, started with %j, keeps uncommitted entries: %s (LINEAGE-1)', (ids, how, isKept) => {
    const { replica, append, run } = following(ids)
    append(entryOf(3, addVhost('v')), 2)
    replica.startOwnLineage(5, { forgotten: ['c'], ...how })
    run()

    expect(replica.metadata.vhost('v') !== undefined).toBe(isKept)
    expect(replica.node.configuration).toEqual({ voters: ['a'], learners: ['b'] })
  })

  test('has the operator who forced it in its proposal', () => {
    const { replica, run } = following()
    const actor = { user: 'rmq-cli', protocol: 'ctl', address: '', connection: '', client: '' }
    const actors = []
    replica.onEvents((_events, _index, proposal) => {
      if (proposal?.command.kind === 'startLineage') actors.push(proposal.origin.actor)
    })
    replica.startOwnLineage(5, { forgotten: ['c'], takesOver: true }, { actor })
    run()

    expect(actors).toEqual([actor])
  })

  test('does not rely on an uncommitted reduction to two voters (LINEAGE-1)', () => {
    const { replica, append } = following()
    append(
      {
        index: 3,
        term: 1,
        kind: 'configuration',
        data: new Uint8Array(0),
        configuration: { voters: ['a', 'b'], learners: [] },
      },
      2,
    )
    replica.startOwnLineage(5, { forgotten: [] })

    expect(replica.node.configuration.learners).toEqual(['b', 'c'])
  })

  test('of another node fails the proposals and repeats the reads', () => {
    const { replica, call, tick, sent } = following()
    const outcomes = call('propose', addVhost('v'))
    call('barrier')
    replica.followLineage(5)
    tick(0)

    expect(outcomes).toMatchObject(FAILED)
    expect(sent('readIndex')).toHaveLength(2)
  })
})

test('while its disk is full, a node counts only its earlier replicas as stored (DRIVER-8)', () => {
  const { replica, store, append, tick } = following()
  const queues = [
    { uid: 1, leader: 'a', mirrors: [] },
    { uid: 2, mirrors: ['a'] },
    { uid: 3, standby: 'a', mirrors: [] },
    { uid: 4, mirrors: [] },
  ]
  replica.metadata.queues = () => queues
  store.fill()
  append(entryOf(3, addVhost('v')))
  tick(100)
  expect([1, 2, 3, 4].filter((uid) => replica.storeProgress.isStored(uid))).toEqual([1, 2, 3])

  store.free()
  append(entryOf(4, addVhost('w')))
  expect(replica.storeProgress.isStored(4)).toBe(true)
})

test('a configuration change is refused until the previous one is applied', () => {
  const { replica, run } = started('a')
  const results = []
  replica.onEvents(() => results.push(replica.proposeConfiguration(...ADD_LEARNER, () => {})))

  replica.node.propose(entryOf(4, addVhost('v')).data)
  replica.changeVoters({ kind: 'addLearner', peer: 'y' })
  run()

  expect(results).toEqual([false])
})

test('a follower keeps no view of the buffer in which it has received an entry', () => {
  const { append, store } = following()
  const persist = vi.spyOn(store, 'persist')
  const received = Buffer.alloc(65_536, 7)

  append({ kind: 'command', index: 3, term: 1, data: received.subarray(0, 3) }, 2)

  const [{ data }] = persist.mock.calls.flatMap(([{ entries }]) => entries)
  expect([...data]).toEqual([7, 7, 7])
  expect(data.buffer === received.buffer, 'the entry shares the buffer').toBe(false)
})
