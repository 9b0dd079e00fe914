import { ManualTime } from '@warren/fakes'
import { describe, expect, test } from 'vitest'
import { GroupCoordinator } from './group-coordinator.ts'

const member = (id: number, more = {}) => ({
  id,
  group: 'g',
  label: `m${id}`,
  user: 'guest',
  joinedAtMs: id,
  isLeaving: false,
  generation: 0,
  isHolding: false,
  ...more,
})
const holding = (id: number, generation: number, more = {}) => member(id, { generation, isHolding: true, ...more })
const at = (position: number, deliveredEnd = position, missed = 0) => ({ progress: { position, missed, deliveredEnd } })

/** A stream with the offsets up to 100, whose writes are committed on request. Each node has the incarnation 5. */
class Leader {
  readonly time = new ManualTime()
  readonly offsets = new Map<string, bigint>()
  readonly states = new Map<string, string>()
  readonly down = new Set<string>()
  readonly closed = []
  readonly sent = []
  readonly admitted = []
  isFull = false
  coordinator: GroupCoordinator
  #uncommitted = []
  readonly host = {
    record: { settings: { stream: {} } },
    tracking: { offsets: this.offsets, states: this.states },
    firstOffset: 0,
    committed: { endOffset: 100 },
    offset: (name) => this.offsets.get(name),
    state: (name) => this.states.get(name),
    track: (entries, committed) => {
      for (const { kind, name, value } of entries) {
        const values = kind === 'offset' ? this.offsets : this.states
        if (value === undefined) values.delete(name)
        else values.set(name, value)
      }
      this.#uncommitted.push(committed)
    },
    admitName: (user) => this.admitted.push(user) > 0 && !this.isFull,
    send: (to, message) => this.sent.push({ to, ...message }),
  }

  constructor() {
    this.restart()
  }

  restart(): void {
    this.coordinator?.close()
    this.coordinator = new GroupCoordinator(this.host, {
      timers: this.time,
      isDown: (node, incarnation) => this.down.has(`${node} ${incarnation}`),
      closed: (coordinator) => this.closed.push(coordinator),
    })
  }

  /** Commits all writes, and returns the notices since the last call. */
  commit(): string[] {
    for (const committed of this.#uncommitted.splice(0)) committed()
    return this.sent.splice(0).map(({ to, id, kind, generation, position, missed, deliveredEnd, partitions }) => {
      const start = kind === 'grant' ? `at ${position}/${deliveredEnd}/${missed}` : undefined
      return [`${to}${id}`, kind, generation, start, partitions?.join('')].filter(Boolean).join(' ')
    })
  }

  receive(node: string, message: object): string[] {
    this.coordinator.received(node, message)
    return this.commit()
  }

  hello(node: string, ...members: object[]): string[] {
    return this.receive(node, { kind: 'hello', incarnation: 5, sequence: 5, members })
  }

  report(node: string, report: object): string[] {
    return this.receive(node, { kind: 'report', member: report })
  }

  /** The reply. Other notices stay for the next `commit`. */
  request(kind: string, more = {}) {
    this.coordinator.received('z', { kind: 'hello', incarnation: 5, sequence: 5, members: [] })
    this.coordinator.received('z', { kind: 'request', id: 9, request: { kind, group: 'g', ...more } })
    for (const committed of this.#uncommitted.splice(0)) committed()
    return this.sent.pop().reply
  }

  get position(): number | undefined {
    return this.request('position').position
  }
}

/** Member 1 on node a holds the stream, and member 2 on node b waits. */
function held(): Leader {
  const leader = new Leader()
  leader.hello('a', member(1))
  leader.hello('b', member(2))
  leader.report('a', holding(1, 1))
  return leader
}

describe('grants', () => {
  test('the oldest member gets the stream once, after the grant is committed (GROUP-1)', () => {
    const leader = new Leader()
    leader.host.firstOffset = 7
    leader.coordinator.received('a', { kind: 'hello', incarnation: 5, sequence: 1, members: [member(2), member(1)] })
    expect(leader.sent).toEqual([])
    expect([leader.commit(), leader.report('a', member(3)), leader.admitted]).toEqual([
      ['a1 grant 1 at 7/0/0'],
      [],
      ['guest'],
    ])
  })

  test.each([
    ['age', { b: [4, 1], c: [3, 2] }, 'b4'],
    ['age', { b: [3, 2], c: [4, 1] }, 'c4'],
    ['node', { c: [3, 1], b: [4, 1] }, 'b4'],
    ['node', { b: [4, 1], c: [3, 1] }, 'b4'],
    ['id', { b: [4, 1, 3, 1] }, 'b3'],
    ['id', { b: [3, 1, 4, 1] }, 'b3'],
  ])('waiting members are ordered by %s: %j', (_, nodes, next) => {
    const leader = new Leader()
    leader.hello('a', member(1))
    for (const [node, [id, joinedAtMs, second, secondAtMs]] of Object.entries(nodes)) {
      leader.hello(node, member(id, { joinedAtMs }), ...(second ? [member(second, { joinedAtMs: secondAtMs })] : []))
    }
    expect(leader.hello('a')).toEqual([`${next} grant 2 at 0/100/0`])
  })

  test('a generation is above the last one that the member has received', () => {
    expect(new Leader().hello('a', member(1, { generation: 7 }))).toEqual(['a1 grant 8 at 0/0/0'])
  })

  test('no group is created beyond the limit of names', () => {
    const leader = new Leader()
    leader.isFull = true
    expect([leader.hello('a', member(1)), leader.states.size]).toEqual([[], 0])
  })

  test('a member that is leaving gets no grant, and is forgotten only once it has released the stream (GROUP-5)', () => {
    const leader = held()
    expect(leader.report('a', holding(1, 1, { isLeaving: true, ...at(5, 9, 2) }))).toEqual([])
    const left = member(1, { generation: 1, isLeaving: true, ...at(6, 9, 2) })
    expect(leader.report('a', left)).toEqual(['a1 forgotten', 'b2 grant 2 at 6/9/2'])
    expect(new Leader().hello('a', holding(1, 1, { isLeaving: true }))).toEqual([])
  })

  test('the departure of a waiting member moves nothing', () => {
    const leader = held()
    expect(leader.report('b', member(2, { isLeaving: true }))).toEqual(['b2 forgotten'])
    expect(leader.request('describe').groups[0].members).toEqual([{ label: 'm1', node: 'a', isActive: true }])
  })

  test('a member that leaves before its grant arrives has delivered nothing', () => {
    const leader = held()
    const left = member(1, { isLeaving: true, ...at(6, 9) })
    expect(leader.report('a', left)).toEqual(['a1 forgotten', 'b2 grant 2 at 0/0/0'])
  })

  test('a broken connection moves nothing, and a node that is down loses the stream (GROUP-2)', () => {
    const leader = held()
    leader.coordinator.disconnected('a')
    const left = member(1, { generation: 1, isLeaving: true })
    expect([leader.commit(), leader.report('a', left)]).toEqual([[], []])
    expect(leader.request('describe').groups[0].members).toEqual([{ label: 'm2', node: 'b', isActive: false }])
    leader.down.add('a 5')
    leader.coordinator.reconcileAll()
    expect(leader.commit()).toEqual(['b2 grant 2 at 0/100/0'])
  })

  test('the members and messages of a node that is down do not count', () => {
    const leader = held()
    leader.down.add('a 5')
    expect(leader.report('a', holding(1, 1, at(5)))).toEqual([])
    leader.coordinator.reconcileAll()
    expect(leader.commit()).toEqual(['b2 grant 2 at 0/100/0'])
  })

  test('a restarted node cannot report for the holder of its previous incarnation', () => {
    const leader = held()
    const members = [member(1, { generation: 1, ...at(5) })]
    expect(leader.receive('a', { kind: 'hello', incarnation: 6, sequence: 1, members })).toEqual([])
  })

  test('a new coordinator repeats only a grant that has not arrived', () => {
    const leader = held()
    leader.restart()
    expect([leader.hello('b', member(2)), leader.hello('a', holding(1, 1))]).toEqual([[], []])
    expect(leader.hello('a', member(1))).toEqual(['a1 grant 1 at 0/0/0'])
  })

  test('a grant is not sent on a later connection (GROUP-6)', () => {
    const leader = new Leader()
    leader.coordinator.received('a', { kind: 'hello', incarnation: 5, sequence: 1, members: [member(1)] })
    leader.coordinator.disconnected('a')
    expect(leader.commit()).toEqual([])
  })

  test('closing a coordinator cancels its timer', () => {
    const { coordinator, time, closed } = new Leader()
    coordinator.close()
    expect([time.pendingTimers, closed.length]).toEqual([0, 1])
  })
})

describe('progress', () => {
  test.each([
    ['the holder', 'a', holding(1, 1, at(8, 8, 3)), 8, 3],
    ['the holder that goes back', 'a', holding(1, 1, at(4, 8, 3)), 5, 0],
    ['the holder that has not moved', 'a', holding(1, 1, at(5, 8, 3)), 5, 0],
    ['an earlier generation', 'a', holding(1, 0, at(8)), 5, 0],
    ['another member of the node', 'a', holding(3, 1, at(8)), 5, 0],
    ['the same id on another node', 'b', holding(1, 1, at(8)), 5, 0],
  ])('only the current holder moves the position, and only forwards: %s (GROUP-4)', (_, node, report, ...stored) => {
    const leader = held()
    leader.report('a', holding(1, 1, at(5)))
    leader.report(node, report)
    const [{ position, missed }] = leader.request('describe').groups
    expect([position, missed]).toEqual(stored)
  })

  test('the first progress is stored even at offset 0', () => {
    const leader = held()
    leader.report('a', holding(1, 1, at(0)))
    expect(leader.position).toBe(0)
  })

  test('the end of the delivered messages never goes back', () => {
    const leader = held()
    leader.report('a', member(1, { generation: 1, ...at(5, 9) }))
    expect(leader.report('a', member(1, { generation: 2, ...at(6, 7) }))).toEqual(['a1 grant 3 at 6/9/0'])
  })

  test.each([
    ['key', 5, 'at 20/5/16'],
    ['key', 20, 'at 20/20/1'],
    ['key', 25, 'at 25/25/1'],
    [undefined, 5, 'at 5/5/1'],
  ])('with the compaction key %s, a group at %i that retention has overtaken starts %s', (key, position, start) => {
    const leader = held()
    leader.host.record.settings.stream.compactionKey = key
    leader.host.firstOffset = 20
    expect(leader.report('a', member(1, { generation: 1, ...at(position, position, 1) }))).toEqual([
      `a1 grant 2 ${start}`,
    ])
  })

  test('the offsets that a promotion has skipped in a compacted stream are not missed (OFFSETGAP-2)', () => {
    const leader = held()
    leader.host.record.settings.stream.compactionKey = 'key'
    leader.host.firstOffset = 20
    leader.host.committed.gaps = [[8, 18]]
    expect(leader.report('a', member(1, { generation: 1, ...at(5) }))).toEqual(['a1 grant 2 at 20/5/5'])
  })

  test('a grant stores no position for a new group of a compacted stream', () => {
    const leader = new Leader()
    leader.host.record.settings.stream.compactionKey = 'key'
    leader.host.firstOffset = 20
    expect([leader.hello('a', member(1)), leader.position]).toEqual([['a1 grant 1 at 20/0/0'], undefined])
  })
})

describe('a relayed report (GROUP-6)', () => {
  const letGo = member(1, { generation: 1, ...at(5, 9) })

  test.each([
    [5, 6, ['b2 grant 2 at 5/9/0']],
    [5, 5, ['b2 grant 2 at 5/9/0']],
    [5, 4, []],
    [4, 6, []],
  ])('counts unless the node has connected since: incarnation %i, sequence %i', (incarnation, sequence, notices) => {
    const leader = held()
    expect(leader.receive('a', { kind: 'detached', incarnation, sequence, members: [letGo] })).toEqual(notices)
    expect(leader.request('describe').groups[0].members.length).toBe(2 - notices.length)
  })

  test('of a later incarnation ends the connection whatever its sequence is', () => {
    const leader = held()
    leader.receive('b', { kind: 'detached', incarnation: 6, sequence: 1, members: [] })
    expect(leader.request('describe').groups[0].members).toEqual([{ label: 'm1', node: 'a', isActive: true }])
  })

  test.each([
    ['never received its grant', member(1), ['b2 grant 2 at 0/0/0']],
    ['still holds the stream', holding(1, 1), []],
    ['is not the holder', member(3), []],
  ])('frees the stream only if its holder has released it: the member %s', (_, report, notices) => {
    expect(held().receive('a', { kind: 'detached', incarnation: 5, sequence: 6, members: [report] })).toEqual(notices)
  })
})

describe('the single active consumer of a partition', () => {
  const second = { partitionIndex: 1 }

  test('is chosen by the index of the partition, once the previous one has released the partition', () => {
    const leader = new Leader()
    expect(leader.hello('a', member(1, second))).toEqual(['a1 grant 1 at 0/0/0'])
    expect(leader.hello('b', member(2, second))).toEqual(['a1 revoke 1'])
    expect(leader.report('a', holding(1, 1, second))).toEqual([])
    expect(leader.report('a', member(1, { ...second, generation: 1 }))).toEqual(['b2 grant 2 at 0/0/0'])
  })

  test('changes when the node of a waiting member disconnects', () => {
    const leader = new Leader()
    leader.hello('b', member(2, second), member(3, second))
    leader.hello('a', member(4, second))
    leader.hello('c', member(5, second))
    leader.report('b', member(2, { ...second, isLeaving: true }))
    leader.report('b', member(3, { ...second, generation: 1 }))
    leader.coordinator.disconnected('b')
    expect(leader.commit()).toEqual(['a4 revoke 2'])
  })

  test('is kept by a new coordinator for a second, so that all nodes can report', () => {
    const leader = held()
    leader.restart()
    expect([leader.hello('a', holding(1, 1, second)), leader.hello('b', member(2, second))]).toEqual([[], []])
    leader.time.advance(1000)
    expect(leader.commit()).toEqual(['a1 revoke 1'])
  })

  test('of a plain stream stays active when an older member appears', () => {
    expect(held().hello('c', member(3, { joinedAtMs: 0 }))).toEqual([])
  })
})

describe('the partitions of a super stream', () => {
  const sharing = (id: number, partitions: string, { assigned = '', unreachable = '', superStream = 's' } = {}) =>
    member(id, {
      share: { superStream, partitions: [...partitions], assigned: [...assigned], unreachable: [...unreachable] },
    })

  test('are shared by the longest list, and only changed shares are sent', () => {
    const leader = new Leader()
    expect(leader.hello('a', sharing(1, 'pq'))).toEqual(['a1 assign pq'])
    expect(leader.hello('b', sharing(2, 'pqrs'))).toEqual(['b2 assign rs'])
    expect(leader.hello('c', sharing(3, 'pqr'))).toEqual(['b2 assign r', 'c3 assign s'])
    expect(leader.report('c', sharing(3, 'pqr'))).toEqual([])
    expect(leader.request('describe')).toEqual({ groups: [] })
  })

  test('are shared separately for each super stream, and not with the members of the stream itself', () => {
    const notices = new Leader().hello('a', sharing(1, 'pq'), sharing(2, 'xy', { superStream: 't' }), member(3))
    expect(notices).toEqual(['a1 assign pq', 'a2 assign xy', 'a3 grant 1 at 0/0/0'])
  })

  test('go to a member whose node can reach them', () => {
    const notices = new Leader().hello('a', sharing(1, 'pq', { unreachable: 'p' }), sharing(2, 'pq'))
    expect(notices).toEqual(['a2 assign qp'])
  })

  test('stay where an earlier coordinator has put them for a second', () => {
    const leader = new Leader()
    expect(leader.hello('a', sharing(1, 'pq', { assigned: 'q' }))).toEqual([])
    leader.time.advance(1000)
    expect(leader.commit()).toEqual(['a1 assign qp'])
  })
})

describe('requests', () => {
  test('a start is stored only for a group without a position', () => {
    const leader = new Leader()
    leader.host.firstOffset = 2
    expect(leader.request('position')).toEqual({ position: undefined, firstOffset: 2, isKnown: false })
    const known = { position: 7, firstOffset: 2, isKnown: true }
    expect([7, 9].map((start) => leader.request('position', { start, user: 'u' }))).toEqual([known, known])
    expect([leader.admitted, leader.offsets]).toEqual([['u'], new Map([['g', 6n]])])
  })

  test('a group that has had a member is known without a position', () => {
    expect(held().request('position')).toEqual({ position: undefined, firstOffset: 0, isKnown: true })
  })

  test.each([
    ['position', { start: 7 }],
    ['rewind', { position: 7 }],
  ])('%s creates no group beyond the limit of names', (kind, more) => {
    const leader = new Leader()
    leader.isFull = true
    expect([leader.request(kind, more), leader.offsets.size]).toEqual([{ refusal: 'tooManyGroups' }, 0])
  })

  test("a rewind revokes the stream, and the holder's progress no longer counts (GROUP-4)", () => {
    const leader = held()
    expect([leader.request('rewind', { position: 3 }).position, leader.commit()]).toEqual([3, ['a1 revoke 1']])
    expect(leader.report('a', member(1, { generation: 1, ...at(8, 9) }))).toEqual(['a1 grant 2 at 3/9/0'])
    leader.report('a', holding(1, 2, at(4)))
    expect(leader.position).toBe(4)
  })

  test('a rewind of a group without members does not revoke its next grant', () => {
    const leader = new Leader()
    leader.request('rewind', { position: 3 })
    expect(leader.hello('a', member(1))).toEqual(['a1 grant 1 at 3/0/0'])
  })

  test('activate revokes the stream once', () => {
    const leader = held()
    expect([leader.request('activate'), leader.request('activate'), leader.commit()]).toEqual([{}, {}, ['a1 revoke 1']])
  })

  test('a group is deleted only without a holder and without members', () => {
    const leader = held()
    leader.report('a', holding(1, 1, at(5)))
    for (const node of 'ab') leader.coordinator.disconnected(node)
    expect(leader.request('delete')).toEqual({ refusal: 'inUse' })
    leader.hello('a', member(3, { share: { superStream: 's', partitions: [], assigned: [], unreachable: [] } }))
    expect(leader.request('delete')).toEqual({ refusal: 'inUse' })
    leader.hello('a')
    expect([leader.request('delete'), leader.offsets.size, leader.states.size]).toEqual([{}, 0, 0])
  })

  test('describe lists the groups and stored offsets with their lag and missed messages', () => {
    const leader = held()
    leader.report('a', holding(1, 1, at(5, 5, 2)))
    leader.hello('c', member(3, { group: 'new' }))
    leader.offsets.set('reading', 29n).set('ahead', 199n)
    leader.host.firstOffset = 20
    const members = [
      { label: 'm1', node: 'a', isActive: true },
      { label: 'm2', node: 'b', isActive: false },
    ]
    expect(leader.request('describe').groups).toEqual([
      { name: 'g', position: 5, lag: 80, missed: 17, members },
      { name: 'new', position: undefined, lag: 80, missed: 0, members: [{ label: 'm3', node: 'c', isActive: true }] },
      { name: 'reading', position: 30, lag: 70, missed: 0, members: [] },
      { name: 'ahead', position: 200, lag: 0, missed: 0, members: [] },
    ])
  })
})

describe('a prepared settlement of a member that has left', () => {
  const ATTEMPT = { id: 'c', attempt: 1, coordinator: 7 }

  function prepared(): Leader {
    const leader = new Leader()
    const holder = { node: 'a', incarnation: 5, id: 1 }
    const settlement = {
      group: 'g',
      member: holder,
      generation: 1,
      position: 40,
      missed: 0,
      finished: [],
      rejected: [],
    }
    leader.hello('a', member(1))
    leader.request('prepare', { ...ATTEMPT, text: JSON.stringify([settlement]) })
    leader.report('a', member(1, { generation: 1, isLeaving: true }))
    return leader
  }

  test('delays the next grant until it is applied, also at a later leader (SETTLE-2)', () => {
    const leader = prepared()
    leader.restart()
    expect(leader.hello('b', member(2))).toEqual([])

    leader.request('apply', ATTEMPT)
    expect(leader.commit()).toEqual(['b2 grant 2 at 40/0/0'])
  })

  test.each([
    ['rewind', 10],
    ['delete', undefined],
  ])('is cancelled by `%s`, also for a later leader (SETTLE-4)', (kind, position) => {
    const leader = prepared()
    leader.request(kind, { position })
    leader.restart()
    leader.request('apply', ATTEMPT)
    expect(leader.request('position').position).toBe(position)
  })

  test('leaves no timer when the coordinator closes', () => {
    const { coordinator, time } = prepared()
    expect(time.pendingTimers).toBeGreaterThan(0)

    coordinator.close()
    expect(time.pendingTimers).toBe(0)
  })
})

test.each([
  ['s', 20],
  [undefined, undefined],
])('with the standby replica %s, a new group stores the start %s (PROMOTED-4)', (standby, start) => {
  const leader = new Leader()
  leader.host.record.standby = standby
  leader.request('position', { start: 20 })
  expect(JSON.parse(leader.states.get('group:g')).start).toBe(start)
})

test('the oldest member gets the stream although it is reported last', () => {
  expect(new Leader().hello('a', member(2), member(1))).toEqual(['a1 grant 1 at 0/0/0'])
})

describe('members with different filters (GROUP-8)', () => {
  const [EU, US] = [{ filterDigest: 'eu' }, { filterDigest: 'us' }]
  const share = (assigned = []) => ({ share: { superStream: 'x', partitions: ['p', 'q'], assigned, unreachable: [] } })

  test('the holder stays after a leader change, although an older member with other filters reports first', () => {
    const leader = new Leader()
    leader.hello('a', member(2, EU))
    leader.restart()

    expect(leader.hello('b', member(1, US))).toEqual([])
    expect(leader.hello('a', holding(2, 1, EU))).toEqual(['b1 otherFilter'])
    expect(leader.report('a', member(2, { ...EU, isLeaving: true })), 'no grant').toEqual(['a2 forgotten'])
  })

  test('the later member gets no share', () => {
    const leader = new Leader()
    leader.hello('a', member(2, { ...EU, ...share() }))

    expect(leader.hello('b', member(1, { ...US, ...share() }))).toEqual(['b1 otherFilter'])
  })

  test('a cancelled member keeps its partitions until it has left, so that their coordinators cancel no successor', () => {
    const leader = new Leader()
    leader.hello('a', member(1, { ...EU, ...share(['p']) }))
    expect(leader.hello('b', member(2, { ...US, ...share(['q']) }))).toEqual(['b2 otherFilter'])
    leader.time.advance(60_000)

    expect(leader.report('a', member(1, { ...EU, ...share(['p']) }))).not.toContain('a1 assign pq')
    expect(leader.report('b', member(2, { ...US, ...share(), isLeaving: true }))).toContain('a1 assign pq')
  })

  test('a single active consumer is not compared', () => {
    const leader = new Leader()
    leader.hello('a', member(1))

    expect(leader.request('position', US).refusal).toBeUndefined()
    expect(leader.hello('b', member(2, US))).toEqual([])
  })
})
