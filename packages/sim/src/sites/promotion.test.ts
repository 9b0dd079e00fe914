/** The forced promotion of a standby site and the return of the old site, as whole nodes. */
import { describe, expect, test } from 'vitest'
import { Scenario } from '../../test-support/site-scenario.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'

const WAIT_MS = 60_000
const DRY_RUN = { isForced: false, isDryRun: true }
const HOOKS = { onServing: () => {}, onRefused: () => {} }
const MODES = ['auto', 'pauseMinority', 'autoheal', 'ignore']

function form(primaries, standbys, { seed = 1, mode = 'auto' } = {}) {
  const settings = { ...DEFAULT_SETTINGS, partitionHandling: { kind: mode }, hasOneHistory: false }
  return Scenario.form(primaries, standbys, { seed, settings, hooks: HOOKS })
}

async function addRam(sites) {
  const ram = sites.cluster.add('r', { hooks: HOOKS, role: 'ram', seed: () => sites.east[0].peer, site: 'west' })
  ram.start()
  await sites.cluster.settle('the ram node has joined')
  return ram
}

/** Cuts the sites apart, and promotes the west while the east keeps running. */
async function splitAndPromote(sites) {
  await sites.cluster.pass(500)
  sites.cluster.cutSites()
  expect(await sites.requestPromotion(sites.west[0])).toMatchObject({ value: { kind: 'promoted' } })
  await sites.serving(sites.west)
}

/** Fails the test if one of the nodes accepts clients from now on. */
function forbidServing(sites, nodes) {
  sites.cluster.check = () => {
    for (const { id, isServing } of nodes) if (isServing) sites.world.fail(`${id} serves in the old lineage`)
  }
}

const crash = (nodes) => nodes.map((node) => node.crash())
const start = (nodes) => nodes.map((node) => node.start())
const promotionsOf = (nodes) => nodes.map(({ metadata }) => metadata.sites.promotions)

describe('a promotion', () => {
  test('PROMOTE-3: is refused while a primary node answers any standby node', async () => {
    const sites = await form(1, 2)
    const { east, west } = sites
    sites.link(east, [west[0]], false)
    await sites.cluster.pass(3_000)

    const refusal = { kind: 'primaryAnswers', nodes: [east[0].identity.name] }
    for (const node of west) expect(await sites.requestPromotion(node)).toEqual({ ok: false, error: refusal })
    expect(await sites.requestPromotion(east[0])).toEqual({ ok: false, error: { kind: 'notStandby' } })
  })

  test('PROMOTE-3: is refused on a standby node that has only just started', async () => {
    const sites = await form(1, 1)
    const [node] = sites.west
    node.crash()
    node.start()
    await sites.cluster.until('it has read its log', WAIT_MS, () => node.service !== undefined)
    expect(await sites.requestPromotion(node)).toMatchObject({ error: { kind: 'primaryAnswers' } })
  })

  test('needs force, and its dry run reports what is missing', async () => {
    const sites = await form(1, 2)
    const { cluster, east, west } = sites
    await sites.addVhost(east[0], 'local')
    await sites.propose(east[0], { kind: 'setStandbyVhosts', vhosts: ['/'] })
    await sites.addQueue(east[0], 'uncovered', {}, 'local')
    for (let i = 0; i < 8; i += 1) await sites.addQueue(east[0], `q${i}`)
    await cluster.pass(5_000)
    const copiesOnLostNode = [...east[0].metadata.queues()].filter(({ standby }) => standby === west[1].id).length
    crash([...east, west[1]])
    await cluster.pass(2_000)

    const { report } = (await sites.requestPromotion(west[0], DRY_RUN)).value
    expect(copiesOnLostNode).toBeGreaterThan(0)
    expect(report).toMatchObject({ site: 'west', unreachableNodes: [west[1].identity.name] })
    expect(report.emptyQueues).toEqual([{ vhost: 'local', name: 'uncovered' }])
    expect(east[0].process.wallMs() - report.confirmedBeforeMs).toBeLessThan(6_000)

    const unforced = await sites.requestPromotion(west[0], { isForced: false, isDryRun: false })
    expect(unforced).toEqual({ ok: false, error: { kind: 'notForced', report } })
    expect(west[0].isStandby).toBe(true)

    await sites.requestPromotion(west[0])
    await cluster.poll('the site serves', WAIT_MS, () => west[0].isServing)
    // The uncovered queue can be placed on the lost node too.
    const isUncoveredDown = west[0].metadata.queue('local', 'uncovered').leader === west[1].id
    const downQueueCount = copiesOnLostNode + Number(isUncoveredDown)
    expect(report.downQueueCount, 'the dry run').toBe(downQueueCount)
    expect([...west[0].metadata.queues()].filter(({ state }) => state === 'down')).toHaveLength(downQueueCount)
  })

  test('reports no lag if the first copy was incomplete', async () => {
    const sites = await form(1, 2)
    const { cluster, east, west } = sites
    await sites.propose(east[0], { kind: 'setStandbyVhosts', vhosts: [] })
    await sites.addQueue(east[0], 'q')
    await cluster.pass(3_000)
    west[1].crash()
    await sites.propose(east[0], { kind: 'setStandbyVhosts', vhosts: undefined })
    await cluster.pass(3_000)
    crash(east)

    expect((await sites.requestPromotion(west[0], DRY_RUN)).value.report.confirmedBeforeMs).toBeUndefined()
  })

  test.each([1, 2, 3])(
    'serves on all nodes without waiting for the old site, and grows the votes (%i)',
    async (seed) => {
      const sites = await form(3, 3, { seed })
      const { cluster, world, west } = sites
      await sites.addQueue(sites.east[0], 'q')
      await cluster.pass(500)
      const askedAtMs = world.nowMs
      cluster.cutSites()
      await sites.requestPromotion(west[2])
      await sites.serving(west)

      expect(world.nowMs - askedAtMs, 'virtual time').toBeLessThan(8_000)
      expect(west[0].metadata.queue('/', 'q').state).toBe('running')
      await cluster.until('all vote', WAIT_MS, () => west[0].service.status().voters.length === 3)
    },
  )

  test('PROMOTE-4: starts from the longest log, whichever node is asked', async () => {
    const sites = await form(1, 2)
    const { cluster, east, west } = sites
    sites.link(east, [west[0]], false)
    await sites.addVhost(east[0], 'late')
    await cluster.pass(500)
    crash(east)

    expect((await sites.requestPromotion(west[0])).value.report.starter).toBe(west[1].identity.name)
    expect(west[0].metadata.vhost('late')).toBeDefined()
  })

  test('PROMOTE-4: keeps the entries whose commit the standby has not learned', async () => {
    const sites = await form(3, 1)
    const { cluster, east, west } = sites
    await cluster.pass(500)
    const { lastIndex } = west[0].service.status()
    east[0].service.propose({ kind: 'addVhost', name: 'late', description: '', tags: [] }, () => {})
    await cluster.until('the entry has arrived', WAIT_MS, () => west[0].service.status().lastIndex > lastIndex)
    cluster.cutSites()
    crash(east)

    await sites.requestPromotion(west[0])
    expect(west[0].metadata.vhost('late')).toBeDefined()
  })

  test.each([0, 30, 1_100])('PROMOTE-5: requests that are %i ms apart give one promotion', async (gapMs) => {
    const sites = await form(1, 3)
    const { cluster, west } = sites
    cluster.cutSites()
    const requests = []
    for (const node of [...west, ...west]) {
      requests.push(sites.beginPromotion(node))
      await cluster.pass(gapMs)
    }

    const kinds = (await sites.await(Promise.all(requests))).map(({ value }) => value?.kind)
    expect(kinds.filter((kind) => kind !== 'alreadyPromoted')).toEqual(['promoted'])
    expect(promotionsOf(west)).toEqual([1, 1, 1])
  })

  test.each([0, 1, 2, 4, 8, 16, 40, 100, 300])('works again after a crash of the site at %i ms', async (afterMs) => {
    const sites = await form(1, 2, { seed: afterMs + 1 })
    const { cluster, east, west } = sites
    await sites.addQueue(east[0], 'q')
    await cluster.pass(500)
    crash(east)
    await cluster.pass(2_000)
    void sites.beginPromotion(west[1])
    await cluster.pass(afterMs)
    crash(west)
    start(west)
    await cluster.pass(200)

    expect((await sites.requestPromotion(west[1])).error).toBeUndefined()
    await sites.serving(west)
    expect(promotionsOf(west)).toEqual([1, 1])
    expect(west[0].metadata.queue('/', 'q').state).toBe('running')
  })

  test('is followed by a node that was down with a longer log, and by a ram node', async () => {
    const sites = await form(1, 2)
    const { cluster, east, west } = sites
    const ram = await addRam(sites)
    sites.link(east, [west[0]], false)
    await sites.addVhost(east[0], 'late')
    await cluster.pass(500)
    crash([...east, west[1], ram])
    ram.start()
    await cluster.pass(2_000)

    expect((await sites.requestPromotion(ram)).value.report.starter).toBe(west[0].identity.name)
    west[1].start()
    await sites.serving([...west, ram])
    expect(promotionsOf([...west, ram])).toEqual([1, 1, 1])
  })

  test('takes the votes from a site that is lost just after a switchover', async () => {
    const sites = await form(3, 2)
    const { cluster, east, west } = sites
    await sites.propose(east[0], { kind: 'beginSwitchover' })
    const { begunAt } = east[0].metadata.sites.switchover
    await sites.propose(east[0], { kind: 'advanceSwitchover', begunAt, step: 'pause' })
    east[0].service.propose({ kind: 'advanceSwitchover', begunAt, step: 'finish' }, () => {})
    await cluster.until('the west is primary', WAIT_MS, () => west[0].metadata?.sites.primary === 'west')
    crash(east)
    await cluster.pass(5_000)
    expect(west.some(({ isServing }) => isServing)).toBe(false)

    expect((await sites.requestPromotion(west[1])).value).toMatchObject({
      kind: 'promoted',
      report: { isSwitchedOver: true },
    })
    await sites.serving(west)
    start(east)
    await sites.following(east, west[0])
  })
})

describe.each(['classic', 'quorum'])('the replicas of %s queues', (type) => {
  const QUEUES = Array.from({ length: 9 }, (_, i) => `q${i}`)

  async function filled(primaries, options) {
    const sites = await form(primaries, 2, options)
    sites.west = [...sites.west, await addRam(sites)]
    for (const name of QUEUES) await sites.addQueue(sites.east[0], name, { 'x-queue-type': type })
    for (const queue of QUEUES) await sites.publish(sites.east[0], queue, ['first'])
    await sites.cluster.pass(3_000)
    expect(new Set([...sites.east[0].metadata.queues()].map(({ standby }) => standby)).size).toBe(3)
    return sites
  }

  test.each(['running', 'restarted'])('PROMOTE-4: of %s nodes with later epochs share no index', async (state) => {
    const sites = await filled(1)
    const { cluster, east, west } = sites
    const [starter, ...ahead] = west
    sites.link(east, [starter], false)
    for (let epoch = 0; epoch < 3; epoch += 1) {
      crash(east)
      start(east)
      await sites.serving(east)
    }
    for (const queue of QUEUES) await sites.publish(east[0], queue, ['second'])
    await cluster.pass(3_000)
    crash(east)
    if (state === 'restarted') crash(ahead)
    cluster.isolate([starter.id])
    await cluster.pass(2_000)

    await sites.requestPromotion(starter)
    cluster.network.healAll()
    start(ahead)
    await sites.serving(west)
    await cluster.pass(10_000)
    for (const queue of QUEUES) await sites.publish(starter, queue, ['third'])
    await cluster.pass(1_000)
    crash(ahead) // A recovery drops or reorders the messages whose indexes do not ascend.
    start(ahead)
    await cluster.pass(10_000)

    for (const queue of QUEUES) {
      const received = await sites.consume(starter, queue)
      expect(received.filter((body) => body !== 'second')).toEqual(['first', 'third'])
    }
  })

  test.each(['running', 'restarted'])('stay on %s standby nodes that follow a fork', async (state) => {
    const sites = await filled(3, { mode: 'autoheal' })
    const { cluster, east, west } = sites
    crash(east.slice(1))
    if (state === 'restarted') crash(west)
    await cluster.until('the primary site has forked', WAIT_MS, () => east[0].metadata?.lineages.length > 0)
    east[0].application.broker.directory.standby.feeds.stop() // Nothing is copied again.
    start(west)
    await sites.following(west, east[0])
    crash(east)

    await sites.requestPromotion(west[0])
    await sites.serving(west)
    await cluster.pass(10_000)
    for (const queue of QUEUES) expect(await sites.consume(west[0], queue), queue).toEqual(['first'])
  })
})

describe('the old site', () => {
  const cases = [1, 2, 3].flatMap((size) => MODES.map((mode) => [size, mode]))

  test.each(cases)('PROMOTE-6: of %i nodes in mode %s loses despite its clients and changes', async (size, mode) => {
    const sites = await form(size, 1, { mode })
    const { cluster, east, west } = sites
    await splitAndPromote(sites)
    for (const node of east) node.idleConnections = 100
    await sites.addVhost(east[0], 'old')
    await cluster.pass(30_000) // The old site forgets the change.
    const { incarnation } = west[0]

    cluster.network.healAll()
    await sites.following(east, west[0])
    expect(west[0].incarnation, 'the new site has not restarted').toBe(incarnation)
    expect(west[0].service.status().voters).toEqual([west[0].id])
  })

  test.each(MODES)('PROMOTE-1, PROMOTE-2: never serves again after one heartbeat, in mode %s', async (mode) => {
    const sites = await form(3, 1, { mode })
    const { cluster, east, west } = sites
    await splitAndPromote(sites)
    east[2].crash()
    await cluster.pass(3_000)

    sites.link([east[0]], west, true)
    await cluster.until('it has a heartbeat', WAIT_MS, () => east[0].service.vitals(west[0].id) !== undefined)
    expect(east[0].isServing).toBe(false)
    cluster.cutSites()
    await cluster.pass(100)
    forbidServing(sites, east)

    crash(east)
    start(east)
    await cluster.pass(30_000)
    cluster.network.healAll()
    await sites.following(east, west[0])
  })

  test.each([1, 2, 3])('PROMOTE-7: of %i nodes serves nobody when it restarts, one node at a time', async (size) => {
    const sites = await form(size, 2)
    const { cluster, east, west } = sites
    crash(east)
    await sites.requestPromotion(west[0])
    forbidServing(sites, east)

    for (const node of east) {
      await cluster.pass(20_000)
      node.start()
      await sites.following([node], west[0])
    }
  })

  test('PROMOTE-7: starts without a standby site that does not answer', async () => {
    const sites = await form(1, 1)
    const { cluster, east } = sites
    cluster.cutSites()
    crash(east)
    start(east)
    await cluster.until('it serves', 3_000, () => east[0].isServing)
  })

  test('MERGE-3: adds its new definitions, but deletes and limits no queue', async () => {
    const sites = await form(2, 2)
    const { cluster, east, west } = sites
    await sites.addVhost(east[0], 'shop')
    for (const name of ['deleted', 'limited']) await sites.addQueue(east[0], name)
    await cluster.pass(500)
    west[1].crash() // The new site remembers its changes while one of its members is down.
    cluster.cutSites()
    await sites.requestPromotion(west[0])
    await sites.addQueue(east[0], 'new')
    await sites.propose(east[0], { kind: 'deleteVhost', name: 'shop' })
    await sites.propose(east[0], { kind: 'deleteQueue', vhost: '/', name: 'deleted', force: true })
    const definition = JSON.stringify({ 'max-length': 1 })
    const policy = { vhost: '/', name: 'p', pattern: '^limited$', applyTo: 'queues', priority: 0, definition }
    await sites.propose(east[0], { kind: 'setPolicy', ...policy })

    cluster.network.healAll()
    await sites.following(east, west[0])
    const { metadata } = west[0]
    expect([...metadata.queues()].map(({ name }) => name)).toEqual(['deleted', 'limited', 'new'])
    expect(metadata.queue('/', 'new').leader).toBe(west[0].id)
    expect(metadata.queue('/', 'limited').policy).toBeUndefined()
    expect(metadata.vhost('shop')).toBeDefined()
  })

  test.each(['running', 'restarted'])('brings a %s node that joined it after the fork', async (state) => {
    const sites = await form(1, 1)
    const { cluster, east, west } = sites
    await splitAndPromote(sites)
    const late = cluster.add('z', { hooks: { ...HOOKS }, role: 'disc', seed: () => east[0].peer, site: 'east' })
    cluster.cutSites()
    late.start()
    await sites.serving([late])
    await cluster.pass(30_000)

    if (state === 'restarted') late.crash()
    cluster.network.healAll()
    await sites.following(east, west[0])
    late.start()
    await sites.following([late], west[0])
  })

  test('stops a node that the new site has forgotten, for good', async () => {
    const sites = await form(1, 1)
    const { cluster, east, west } = sites
    await splitAndPromote(sites)
    expect((await sites.await(new Promise((resolve) => west[0].service.forget(east[0].id, resolve)))).ok).toBe(true)

    cluster.network.healAll()
    await cluster.until('it has stopped', WAIT_MS, () => !east[0].isRunning)
    forbidServing(sites, east)
    cluster.cutSites()
    crash(east)
    start(east)
    await cluster.pass(20_000)
    expect(west[0].isServing).toBe(true)
    expect(west[0].metadata.member(east[0].id)).toBeUndefined()
  })

  test('PROMOTE-6: cannot expel the new site, which it has forgotten', async () => {
    const sites = await form(1, 1)
    const { cluster, east, west } = sites
    await splitAndPromote(sites)
    expect((await sites.await(new Promise((resolve) => east[0].service.forget(west[0].id, resolve)))).ok).toBe(true)

    crash(west)
    cluster.network.healAll()
    start(west)
    await sites.serving(west)
    await sites.following(east, west[0])
  })

  test('is promoted in its turn, while one of its nodes has missed both promotions', async () => {
    const sites = await form(3, 2)
    const { east, west } = sites
    crash(east)
    await sites.requestPromotion(west[0])
    start(east.slice(0, 2))
    await sites.following(east.slice(0, 2), west[0])
    await sites.cluster.pass(1_000)
    crash(west)

    await sites.requestPromotion(east[1])
    start([east[2], ...west])
    await sites.serving(east)
    await sites.following(west, east[0])
    expect(promotionsOf([...east, ...west])).toEqual([2, 2, 2, 2, 2])
  })

  test('can be promoted if the new site is lost before the old one has followed', async () => {
    const sites = await form(1, 1)
    const { cluster, east, west } = sites
    await splitAndPromote(sites)
    cluster.network.healAll()
    await cluster.until('it has stopped serving', WAIT_MS, () => !east[0].isServing)
    crash(west)

    expect(await sites.requestPromotion(east[0])).toMatchObject({ value: { kind: 'promoted' } })
    await sites.serving(east)
  })

  test('PROMOTE-8: wins with such a promotion when the sites meet again', async () => {
    const sites = await form(1, 1)
    const { cluster, east, west } = sites
    await splitAndPromote(sites)
    cluster.network.healAll()
    await cluster.until('it has stopped serving', WAIT_MS, () => !east[0].isServing)
    cluster.cutSites()
    await sites.requestPromotion(east[0])
    for (const node of [...east, ...west]) await sites.addVhost(node, `of-${node.id}`)
    west[0].idleConnections = 10
    await cluster.pass(20_000)

    cluster.network.healAll()
    await sites.following(west, east[0])
    expect(east[0].isServing).toBe(true)
    expect(promotionsOf([...east, ...west])).toEqual([2, 2])
  })

  test('follows a standby site that was split and promoted twice', async () => {
    const sites = await form(2, 2)
    const { cluster, east, west } = sites
    crash(east)
    cluster.isolate([west[0].id])
    await cluster.pass(3_000)
    for (const node of west) {
      await sites.requestPromotion(node)
      await sites.addVhost(node, `of-${node.id}`)
    }

    cluster.network.healAll()
    start(east)
    await cluster.settle('the sites have merged')
    await sites.following(east, west[0])
    for (const { id } of west) expect(west[0].metadata.vhost(`of-${id}`)).toBeDefined()
  })
})
