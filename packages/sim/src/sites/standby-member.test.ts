/** Standby members as whole nodes: joining, starting alone, following a fork, and the move of the votes. */
import { joinCluster } from '@warren/cluster'
import { describe, expect, test } from 'vitest'
import { Scenario } from '../../test-support/site-scenario.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'

const WAIT_MS = 60_000
const AUTO = { ...DEFAULT_SETTINGS, partitionHandling: { kind: 'auto' }, hasOneHistory: false }

function form(primaries, standbys, options = {}) {
  return Scenario.form(primaries, standbys, { settings: DEFAULT_SETTINGS, ...options })
}

/** Returns when the last command has been proposed. */
async function proposeSwitchover(sites, node) {
  await sites.propose(node, { kind: 'beginSwitchover' })
  const { begunAt } = node.metadata.sites.switchover
  await sites.propose(node, { kind: 'advanceSwitchover', begunAt, step: 'pause' })
  sites.cluster.metadata.propose({ kind: 'advanceSwitchover', begunAt, step: 'finish' })
}

/** Asks the first node to admit a node that does not exist, and returns the answer. */
async function askToJoin(sites, facts) {
  const [seed] = sites.cluster.nodes.values()
  const self = { id: 'x', name: 'rabbit@x', role: 'disc', incarnation: 0, host: 'x', clusterPort: 1, ...facts }
  const lanes = sites.cluster.control.open({ ...self, address: self, process: seed.process })
  const answers = []
  joinCluster({ lanes, self, formerId: 'w', seed: seed.peer }, (answer) => answers.push(answer))
  await sites.cluster.until('the join is answered', WAIT_MS, () => answers.length > 0)
  return answers[0]
}

/** The virtual time that `work` takes. */
async function timeOf(sites, work) {
  const startMs = sites.world.nowMs
  await work()
  return sites.world.nowMs - startMs
}

const idsOf = (nodes) => nodes.map(({ id }) => id).sort()

describe('a standby member', () => {
  test('LEARNER-1: is a learner that is never running, holds no lease and accepts no client', async () => {
    const { cluster, east, west } = await form(2, 2)
    await cluster.pass(3_000)

    const status = east[0].service.status()
    expect([...status.voters].sort()).toEqual(idsOf(east))
    expect(status.members.map(({ record }) => record.site)).toEqual(['east', 'east'])
    expect(status.standbyMembers.map(({ record, reachable }) => [record.running, reachable])).toEqual([
      [false, true],
      [false, true],
    ])
    for (const node of west) {
      expect(node.isStandby).toBe(true)
      expect(node.isServing).toBe(false)
      expect(node.service.isCurrent(node.process.nowMs())).toBe(false)
      expect(idsOf(node.identity.contacts)).toEqual(idsOf([...east, ...west].filter((other) => other !== node)))
    }
  })

  test('changes the metadata while the primary site answers, and fails at once while it does not', async () => {
    const sites = await form(1, 1)
    const [standby] = sites.west
    await sites.addVhost(standby, 'through-standby')
    expect(sites.east[0].metadata.vhost('through-standby')).toBeDefined()

    sites.cluster.cutSites()
    await sites.cluster.pass(5_000)
    const askedAtMs = sites.world.nowMs
    expect(
      (await sites.submit(standby, { kind: 'addVhost', name: 'refused', description: '', tags: [] })).error.kind,
    ).toBe('unavailable')
    expect(sites.world.nowMs - askedAtMs).toBeLessThan(10)
  })

  test('LEARNER-1: neither pauses, forks nor restarts while the primary site is away', async () => {
    const { cluster, west } = await form(2, 2, { settings: AUTO })
    const before = west.map(({ incarnation, service }) => [incarnation, service.status().lineage, false, true])
    cluster.cutSites()
    await cluster.pass(40_000)

    const after = west.map(({ incarnation, service, isStandby }) => {
      const { lineage, isPaused } = service.status()
      return [incarnation, lineage, isPaused, isStandby]
    })
    expect(after).toEqual(before)
  })

  test.each([1, 2, 3])(
    'LEARNER-2, LEARNER-3, DRIVER-10: starts alone with every change that it had applied (%i)',
    async (seed) => {
      const sites = await form(3, 1, { seed })
      const { cluster } = sites
      const [standby] = sites.west
      await sites.addVhost(sites.east[0], 'last')
      await cluster.until('the standby has the vhost', WAIT_MS, () => standby.metadata.vhost('last') !== undefined)

      for (const node of cluster.nodes.values()) node.crash()
      standby.start()
      await cluster.until('the standby has started', 5_000, () => standby.isStandby)
      expect(standby.metadata.vhost('last')).toBeDefined()

      for (const node of sites.east) node.start()
      await cluster.settle('the standby is announced')
    },
  )

  test('waits for the primary site while its log is blank', async () => {
    const { cluster, east } = await form(1, 1)
    const node = cluster.join('west')
    await cluster.until('it has joined', WAIT_MS, () => node.identity.contacts.length > 0)
    east[0].crash()
    await cluster.pass(10_000)
    expect(node.isRunning).toBe(false)

    east[0].start()
    await cluster.settle('it has started')
  })

  test('stays in its site when the configured one changes', async () => {
    const { cluster, east, west } = await form(1, 1)
    west[0].site = 'east'
    west[0].crash()
    west[0].start()
    await cluster.settle('it has started again')
    expect(west[0].isStandby).toBe(true)
    expect(east[0].metadata.member(west[0].id).site).toBe('west')
  })

  test.each([1, 2, 3])('LINEAGE-2: follows the fork of a pair without a restart (%i)', async (seed) => {
    const sites = await form(2, 1, { seed, settings: AUTO })
    const { cluster, east, west } = sites
    const { incarnation } = west[0]
    const [lost, survivor] = seed % 2 === 0 ? east : east.toReversed()
    lost.crash()
    await cluster.until('the survivor has forked', WAIT_MS, () => survivor.metadata.lineages.length === 1)
    await sites.addVhost(survivor, 'after-fork')

    await cluster.until('the standby follows', 5_000, () => west[0].metadata?.vhost('after-fork') !== undefined)
    expect(west[0].incarnation).toBe(incarnation)
  })
})

describe('a join', () => {
  test.each([
    ['west', true],
    ['east', false],
  ])('of the site %s reports whether the node is a standby', async (site, isStandby) => {
    const sites = await form(1, 0)
    expect((await askToJoin(sites, { site })).value).toMatchObject({ kind: 'joined', isStandby })
  })

  test.each([
    ['a third site', 1, { site: 'north' }, "already has the sites 'east' and 'west'"],
    ['no site', 0, {}, 'names no site'],
    ['a ram node as the first standby', 0, { site: 'west', role: 'ram' }, 'must be a disc node'],
  ])('with %s is refused, and leaves no learner', async (_, standbys, facts, text) => {
    const sites = await form(1, standbys)
    const { lastIndex } = sites.east[0].service.status()

    expect((await askToJoin(sites, facts)).error.refusal).toEqual({
      kind: 'siteRefused',
      text: expect.stringContaining(text),
    })
    expect(sites.east[0].service.status().lastIndex).toBe(lastIndex)
  })
})

describe('LEARNER-4: the primary site', () => {
  test('declares and stops as quickly while the standby is frozen, and starts without it', async () => {
    const sites = await form(1, 1)
    const { cluster } = sites
    const [primary] = sites.east
    sites.west[0].process.stop()

    expect(await timeOf(sites, () => sites.addVhost(primary, 'quick'))).toBeLessThan(40)
    const stopMs = await timeOf(sites, async () => {
      primary.stopApp(async () => {})
      await cluster.until('it has stopped', WAIT_MS, () => primary.service === undefined)
    })
    expect(stopMs).toBeLessThan(200)
    primary.startApp()
    const startMs = await timeOf(sites, () => cluster.until('it serves', WAIT_MS, () => primary.isServing))
    expect(startMs, 'only the wait for a heartbeat (PROMOTE-7)').toBeLessThan(2_500)
  })

  test('pauses a minority that reaches the whole standby site', async () => {
    const { cluster, east, west } = await form(3, 3)
    cluster.isolate(idsOf([east[0], ...west]))
    await cluster.until('the minority has paused', 5_000, () => east[0].service.status().isPaused)
    await cluster.pass(3_000)
    expect(east.map(({ isServing }) => isServing)).toEqual([false, true, true])
  })

  test('reports no partition for a standby that has yet to follow its lineage', async () => {
    const { cluster, east } = await form(2, 1, { settings: AUTO })
    const partitioned = new Set()
    cluster.check = () => {
      for (const id of east[0].service.status().partitioned) partitioned.add(id)
    }
    east[1].crash()
    await cluster.pass(5_000)
    expect(east[0].metadata.lineages).toHaveLength(1)
    expect([...partitioned]).toEqual([])
  })

  test('forgets recent definitions once an absent standby is removed (MERGE-4)', async () => {
    const sites = await form(3, 1)
    sites.west[0].crash()
    await sites.addVhost(sites.east[0], 'recent')
    sites.cluster.forget(sites.west[0], () => {})
    await sites.cluster.poll('it is forgotten', WAIT_MS, () => sites.east[0].metadata.recentChanges.count === 0)
  })
})

describe('after a switchover', () => {
  const sizes = [
    [1, 1],
    [1, 3],
    [2, 2],
    [3, 1],
    [5, 4],
  ]

  test.each(sizes)('LEARNER-5, VOTES-2: %i nodes hand their roles and votes to %i, and back', async (from, to) => {
    const sites = await form(from, to, { settings: AUTO })
    const { cluster, east, west } = sites
    for (const [old, next] of [
      [east, west],
      [west, east],
    ]) {
      await proposeSwitchover(sites, old[0])
      const tookMs = await timeOf(sites, () => cluster.settle('the roles have changed', () => next[0].isServing))

      expect(tookMs).toBeLessThan(8_000)
      expect(old.every(({ isStandby }) => isStandby)).toBe(true)
      await cluster.poll('all vote', WAIT_MS, () => next[0].service.status().voters.length === next.length)
      expect([...next[0].service.status().voters].sort()).toEqual(idsOf(next))
      expect(next[0].metadata.lineages).toEqual([])
    }
  })

  test('VOTES-2: the new site reports the old voters, and does not fork while they are away', async () => {
    const sites = await form(3, 2, { settings: AUTO })
    const { cluster, east, west } = sites
    await proposeSwitchover(sites, east[0])
    await cluster.until('the new site is announced', WAIT_MS, () =>
      west.every(({ metadata, id }) => metadata?.member(id).running),
    )
    cluster.cutSites()
    await cluster.pass(10_000)

    for (const { service } of west) {
      expect([...service.status().standbyVoters].sort()).toEqual(idsOf(east))
      expect(service.current.lineages).toEqual([])
    }
    cluster.network.healAll()
    await cluster.settle('the votes have moved')
  })

  test('a pair continues when the survivor commits the switchover with its own lineage', async () => {
    const sites = await form(2, 1, { settings: AUTO })
    const { cluster, east, west } = sites
    const [leader, survivor] = east[0].service.isLeader ? east : east.toReversed()
    await proposeSwitchover(sites, leader)
    await cluster.pass(0)
    const { lastIndex } = leader.service.status()
    leader.slowDisk(5_000)
    await cluster.until('the survivor has the entry', WAIT_MS, () => survivor.service.status().lastIndex >= lastIndex)
    leader.crash()

    await cluster.until('the new site serves', WAIT_MS, () => west[0].isServing)
    await cluster.poll('it votes alone', WAIT_MS, () => west[0].service.status().standbyVoters.length === 0)
    expect(west[0].metadata.lineages).toHaveLength(1)
  })

  test.each([1, 2, 3, 4, 5, 6, 7, 8])('VOTES-1: the votes move although nodes crash meanwhile (%i)', async (seed) => {
    const sites = await form(1 + (seed % 3), 1 + (seed % 4), { seed })
    const { cluster, world, east, west } = sites
    await proposeSwitchover(sites, east[0])
    for (let crashes = 0; crashes < 4; crashes += 1) {
      await cluster.pass(world.between(0, 900))
      const node = cluster.nodes.get(cluster.pickNode())
      node.crash()
      world.schedule(world.between(0, 2_000), () => node.start())
    }
    await cluster.pass(2_000)
    await cluster.settle('the roles have changed', () => west[0].isServing)

    await cluster.poll('all vote', WAIT_MS, () => west[0].service.status().voters.length === west.length)
    await cluster.pass(1_000)
    for (const node of east) node.crash()
    await sites.addVhost(west[0], 'without-old-site')
  })
})
