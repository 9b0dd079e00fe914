import { pairArbiter, tieBreakerRecord } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { addVhost, TestCluster } from '../../../test-support/test-cluster.ts'

const DECIDED_MS = 8000

function form({ discNodes = ['a', 'b'], ramNodes = [], ...options } = {}) {
  const cluster = new TestCluster(options)
  cluster.restarts = true
  const [a, b] = cluster.running(...discNodes)
  const rams = ramNodes.map((name) => {
    const node = cluster.add(name)
    node.join(a, 'ram')
    node.start()
    return node
  })
  cluster.run(2000)
  const { network, time } = cluster
  const serves = ({ service, id }) =>
    service.vitals(id)?.isRunning === true && !service.status().isPaused && service.mayServe(time.nowMs())
  const reject = (one, other) => {
    network.refuse(one.id, other.id)
    network.refuse(other.id, one.id)
  }
  const drop = (one, other) => {
    network.cut(one.id, other.id)
    network.cut(other.id, one.id)
  }
  const losePower = (node) => {
    network.isolate(node.id)
    node.crash()
  }
  return { cluster, a, b, r: rams[0], s: rams[1], serves, reject, drop, losePower }
}

const isAlone = ({ service, id }) => service.isLeader && service.status().voters.join() === id

function restart(cluster, node) {
  node.stop()
  node.start()
  cluster.run(DECIDED_MS)
}

describe('two disc nodes', () => {
  test('the older node is the tie-breaker until an operator chooses the other', () => {
    const { cluster, a, b } = form()
    expect(pairArbiter(b.service.current)?.name).toBe(a.name)
    a.commit(tieBreakerRecord(b.name))
    cluster.run(500)
    expect(pairArbiter(a.service.current)?.name).toBe(b.name)
  })

  test.each(['a', 'b'])('EXIT-1: the other node continues within a second after %s is killed', (killed) => {
    const { cluster, a, b, serves } = form()
    const [victim, survivor] = killed === 'a' ? [a, b] : [b, a]
    victim.crash()
    cluster.run(1000)
    expect(isAlone(survivor)).toBe(true)
    expect(serves(survivor)).toBe(true)
    expect(survivor.partition).toEqual([])
  })

  test('a restarted node continues if the other one is killed as soon as the restarted one is ready', () => {
    const { cluster, a, b } = form()
    b.stop()
    b.start()
    const hasStarted = () => b.service.status().voters.includes(b.id) && b.service.pair.isReady
    for (let ms = 0; ms < DECIDED_MS && !hasStarted(); ms += 1) cluster.run(1)
    expect(hasStarted()).toBe(true)

    a.crash()
    cluster.run(1000)

    expect(isAlone(b)).toBe(true)
  })

  test('a node is not ready without its idle connection, unless the other node is unreachable', () => {
    const { cluster, a, b, drop } = form()
    expect(b.service.pair.isReady).toBe(true)
    vi.spyOn(b.lanes, 'isWatching').mockReturnValue(false)
    expect(b.service.pair.isReady).toBe(false)

    drop(a, b)
    cluster.run(DECIDED_MS)

    expect(b.service.pair.isReady).toBe(true)
  })

  test('an exit needs no refused connection, because the address may vanish', () => {
    const { cluster, a, b } = form()
    a.crash()
    cluster.network.isolate(a.id)
    cluster.run(1000)
    expect(isAlone(b)).toBe(true)
  })

  test.each([
    ['drop', 'a'],
    ['drop', 'b'],
    ['reject', 'a'],
    ['reject', 'b'],
  ])('PAIR-1, PAIR-2: behind a firewall that does %s, only the tie-breaker %s continues', (firewall, name) => {
    const pair = form()
    const { cluster, a, b, serves } = pair
    const [winner, loser] = name === 'a' ? [a, b] : [b, a]
    a.commit(tieBreakerRecord(winner.name))
    cluster.run(1000)

    pair[firewall](a, b)
    cluster.until(() => isAlone(winner), 'the tie-breaker continues')
    expect(loser.service.isCurrent(cluster.time.nowMs()), 'the lease has ended first').toBe(false)
    expect(serves(loser)).toBe(false)
    expect(winner.commit(addVhost('new')).ok).toBe(true)
    expect(winner.service.current.apart, 'no other side has to be allowed for').toEqual([])
    cluster.run(30_000)
    expect(loser.partition).toContain('paused')
    expect(winner.partition).not.toContain('paused')

    cluster.network.heal()
    cluster.until(() => serves(loser) && loser.service.status().voters.length === 2, 'the other node is back')
    expect(loser.service.current.vhost('new')).toBeDefined()
  })

  test('after a power loss of the tie-breaker, the other node pauses until the command that it names', () => {
    const { cluster, a, b, serves, losePower } = form()
    losePower(a)
    cluster.run(30_000)
    expect(serves(b)).toBe(false)
    expect(b.service.status().quorumAdvice).toContain("run 'ctl -n rabbit@b force_boot'")

    expect(b.service.continueAlone()).toBe(true)
    cluster.run(500)
    expect(serves(b)).toBe(true)
    expect(b.incarnation, 'no restart').toBe(1)
  })

  test('the command has no effect on a node that reaches the other', () => {
    const { b } = form()
    expect(b.service.continueAlone()).toBe(false)
  })

  test('EXIT-2: an exit does not count after the lease has ended', () => {
    const { cluster, a, b, serves, drop } = form()
    drop(a, b)
    cluster.until(() => isAlone(a), 'the tie-breaker continues')
    a.crash()
    b.lanes.listener.onExitWatch(a.id, a.incarnation, 'ended')
    cluster.run(30_000)
    expect(serves(b)).toBe(false)
  })

  test.each([0, 200])('EXIT-2: an exit does not count %i ms after a suspend that outlasted the lease', (awakeMs) => {
    const { cluster, a, b, serves, drop } = form()
    const { time } = cluster
    let suspendedMs = 0
    b.overrides = { clock: { nowMs: () => time.nowMs(), wallMs: () => time.wallMs() + suspendedMs } }
    restart(cluster, b)

    drop(a, b)
    suspendedMs = 60_000
    if (awakeMs > 0) cluster.run(awakeMs)
    b.lanes.listener.onExitWatch(a.id, a.incarnation, 'ended')
    cluster.run(DECIDED_MS)
    expect(isAlone(b)).toBe(false)
    expect(serves(b)).toBe(false)
  })

  test('EXIT-2: an exit counts again once a lease has passed since a step of the wall clock', () => {
    const { cluster, a, b } = form()
    const { time } = cluster
    let stepMs = 0
    b.overrides = { clock: { nowMs: () => time.nowMs(), wallMs: () => time.wallMs() + stepMs } }
    restart(cluster, b)

    stepMs = 60_000
    cluster.run(3000)
    a.crash()
    cluster.run(1000)
    expect(isAlone(b)).toBe(true)
  })

  test.each([
    ['is cut off', undefined],
    ['has exited', true],
  ])('MIXED-4: if a node with autoheal %s, the lineage of the other has isExclusive %s', (failure, isExclusive) => {
    const { cluster, a, b, drop } = form()
    b.overrides = { partitionHandling: { kind: 'autoheal' } }
    restart(cluster, b)

    if (failure === 'has exited') b.crash()
    else drop(a, b)
    cluster.run(DECIDED_MS)
    expect(isAlone(a)).toBe(true)
    expect(a.service.current.lineages.at(-1).isExclusive).toBe(isExclusive)
    expect(a.service.current.apart).toEqual(isExclusive ? [] : [b.id])
  })

  test.each(['a new idle connection', 'later heartbeats'])('EXIT-3: an exit is disproved by %s', (proof) => {
    const { cluster, a, b, serves, drop } = form()
    b.lanes.listener.onExitWatch(a.id, a.incarnation, 'ended')
    if (proof === 'later heartbeats') cluster.run(2000)
    else b.lanes.listener.onExitWatch(a.id, a.incarnation, 'open')
    drop(a, b)
    cluster.run(DECIDED_MS)
    expect(isAlone(b)).toBe(false)
    expect(serves(b)).toBe(false)
  })

  test.each(['a', 'b'])('PAIR-3: a cut during the move of the role from %s lets at most one node continue', (name) => {
    const { cluster, a, b, drop } = form()
    const [former, next] = name === 'a' ? [a, b] : [b, a]
    a.commit(tieBreakerRecord(former.name))
    cluster.run(1000)
    const knowsOfMove = ({ service }) => pairArbiter(service.current)?.id === next.id

    a.propose(tieBreakerRecord(next.name))
    cluster.until(() => [a, b].some(knowsOfMove), 'one node has applied the move')
    drop(a, b)
    expect([a, b].filter(knowsOfMove)).toHaveLength(1)
    const mayContinue = knowsOfMove(next)
    cluster.run(DECIDED_MS)
    expect(isAlone(former)).toBe(false)
    expect(isAlone(next)).toBe(mayContinue)
  })

  test('a node that continued alone starts alone, and the other waits and names the command', () => {
    const { cluster, a, b, drop } = form()
    a.crash()
    cluster.until(() => isAlone(b), 'b continues')
    cluster.run(500)
    b.crash()

    const started = a.boot()
    cluster.run(30_000)
    expect(started(), 'the tie-breaker waits too').toBeUndefined()
    expect(a.service.status().quorumAdvice).toContain("run 'ctl -n rabbit@a force_boot'")
    drop(a, b)
    b.start()
    expect(b.commit(addVhost('new')).ok).toBe(true)
  })
})

describe('two disc nodes and a witness', () => {
  const withWitness = () => form({ ramNodes: ['r'] })

  test.each(['a', 'b'])('the node that reaches the witness continues when %s is cut off', (name) => {
    const { cluster, a, b, r, serves } = withWitness()
    const [loser, winner] = name === 'a' ? [a, b] : [b, a]
    cluster.network.isolate(loser.id)
    cluster.run(DECIDED_MS)
    expect([winner, r, loser].map(serves)).toEqual([true, true, false])
    expect(winner.partition).not.toContain('paused')
    expect(r.partition).not.toContain('paused')
  })

  test.each(['drop', 'reject'])('PAIR-4: only one continues if both reach it, and the firewall does %s', (firewall) => {
    const pair = withWitness()
    const { cluster, a, b, serves } = pair
    pair[firewall](a, b)
    cluster.run(30_000)
    expect([a, b].filter(isAlone)).toHaveLength(1)
    expect([a, b].filter(serves)).toEqual([a, b].filter(isAlone))
  })

  test('PAIR-4: a witness that has restarted abstains', () => {
    const { cluster, a, b, r, drop } = withWitness()
    drop(b, a)
    drop(b, r)
    cluster.network.loses = (from, _to, { kind }) => from === a.id && kind === 'heartbeat' && isAlone(a)
    cluster.until(() => isAlone(a), 'a continues')
    r.crash()
    cluster.network.heal()
    cluster.network.isolate(a.id)
    r.boot()
    cluster.run(30_000)
    expect(b.service.reachable(r.id)).toBe(true)
    expect(isAlone(b)).toBe(false)
  })

  test('a grant that was not used does not stand in the way of the other node later', () => {
    const { cluster, a, b, r, drop, losePower } = withWitness()
    cluster.network.loses = (from, to, { kind }) => from === r.id && to === a.id && kind === 'response'
    drop(b, a)
    drop(b, r)
    cluster.run(4000)
    cluster.network.heal()
    cluster.run(DECIDED_MS)
    expect(a.service.current.lineages).toEqual([])

    losePower(a)
    cluster.run(DECIDED_MS)
    expect(isAlone(b)).toBe(true)
  })

  test('PAIR-5: after an exit the survivor continues at once, but not while the ram node holds a lease', () => {
    for (const isReachable of [true, false]) {
      const { cluster, a, b, r, drop } = withWitness()
      if (!isReachable) drop(b, r)
      a.crash()
      const crashedAtMs = cluster.time.nowMs()
      cluster.until(() => isAlone(b), 'b continues')
      expect(r.service.isCurrent(cluster.time.nowMs())).toBe(false)
      expect(cluster.time.nowMs() - crashedAtMs < 1000).toBe(isReachable)
    }
  })

  test('the tie-breaker decides again while the ram node is stopped', () => {
    const { cluster, a, b, r, losePower } = withWitness()
    r.stop()
    cluster.run(1000)
    losePower(b)
    cluster.run(DECIDED_MS)
    expect(isAlone(a)).toBe(true)
  })
})

describe('one disc node and a ram node', () => {
  const withRamNode = () => form({ discNodes: ['a'], ramNodes: ['r'] })
  const deleteGuest = { kind: 'deleteUser', name: 'guest' }

  test.each(['crash', 'stop'])('PAIR-6: the ram node continues after a %s of the disc node', (end) => {
    const { cluster, a, r, serves } = withRamNode()
    a[end]()
    cluster.run(30_000)
    expect(serves(r)).toBe(true)
    a.start()
    cluster.run(DECIDED_MS)
    expect(serves(r)).toBe(true)
    expect(r.partition).not.toContain('paused')
    expect(a.commit(deleteGuest).ok).toBe(true)
  })

  test.each(['drop', 'reject'])('PAIR-6: the ram node pauses behind a firewall that does %s', (firewall) => {
    const pair = withRamNode()
    const { cluster, a, r, serves } = pair
    pair[firewall](a, r)
    cluster.run(DECIDED_MS)
    expect([a, r].map(serves)).toEqual([true, false])
    expect(a.commit(deleteGuest).ok).toBe(true)
  })

  test('PAIR-7: a disc node that starts without its ram node confirms no revocation until it has forgotten it', () => {
    const { cluster, a, r, drop } = withRamNode()
    for (let starts = 0; starts < 2; starts += 1) {
      a.crash()
      drop(a, r)
      a.start()
      cluster.run(DECIDED_MS)
    }
    expect(a.commit(addVhost('new')).ok, 'other changes are confirmed').toBe(true)
    expect(a.commit(deleteGuest).error?.text).toContain('rabbit@r may still serve clients')
    expect(a.service.current.user('guest'), 'the revocation is applied').toBeUndefined()

    a.service.forget(r.id, () => {})
    cluster.run(DECIDED_MS)
    expect(a.commit({ kind: 'deleteVhost', name: 'new' }).ok).toBe(true)
  })

  test('PAIR-7: the heartbeats of a ram node that receives nothing do not count as reaching it', () => {
    const { cluster, a, r } = withRamNode()
    a.crash()
    cluster.network.loses = (from) => from === a.id
    cluster.network.refuse(a.id, r.id)
    a.start()
    expect(a.commit(deleteGuest).ok).toBe(false)
  })

  test('PAIR-7: a ram node confirms no revocation while another one may serve alone', () => {
    const { cluster, a, r, s, serves, drop } = form({ discNodes: ['a'], ramNodes: ['r', 's'] })
    a.crash()
    drop(a, r)
    a.start()
    cluster.run(DECIDED_MS)
    expect(serves(r)).toBe(true)
    expect(s.commit(addVhost('new')).ok, 'other changes are confirmed').toBe(true)
    expect(s.commit(deleteGuest).error?.text).toContain('rabbit@r may still serve clients')

    cluster.network.heal()
    cluster.run(DECIDED_MS)
    expect(s.commit({ kind: 'deleteVhost', name: 'new' }).ok).toBe(true)
  })

  test('PAIR-7: a forced start does not forget a ram node that may serve alone', () => {
    const { cluster, a, r, serves, drop } = withRamNode()
    a.crash()
    drop(a, r)
    a.startOver({ forget: [] })
    cluster.run(DECIDED_MS)
    expect(serves(r)).toBe(true)
    expect(a.commit(addVhost('new')).ok, 'other changes are confirmed').toBe(true)
    expect(a.commit(deleteGuest).error?.text).toContain('rabbit@r may still serve clients')

    cluster.network.heal()
    cluster.run(DECIDED_MS)
    expect(a.commit({ kind: 'deleteVhost', name: 'new' }).ok).toBe(true)
  })

  test('a ram node that was stopped first does not hold up a revocation', () => {
    const { a, r } = withRamNode()
    r.stop()
    a.crash()
    a.start()
    expect(a.commit(deleteGuest).ok).toBe(true)
  })
})
