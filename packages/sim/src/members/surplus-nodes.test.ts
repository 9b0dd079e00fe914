/** The removal of an additional node after `nodes_per_machine` was lowered to 1. The test takes the supervisor's place. */
import { GROUP_FOLDER, ok, SILENT_LOG } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { findDependentQueue } from '@warren/operations'
import { IdentityStore } from '@warren/server/lifecycle'
import { SurplusNodes } from '@warren/server/removal'
import { expect, test } from 'vitest'
import { Scenario } from '../../test-support/site-scenario.ts'
import { checksum } from '../cluster/checksum.ts'
import { blankIdentity } from '../cluster/node-installation.ts'

/** The data directory of the additional node is within that of the first node, as on a real machine. */
async function withGroup(machines = 1, standbys = 0) {
  const scenario = await Scenario.form(machines, standbys)
  const [first] = scenario.east
  const hooks = { ...scenario.mqtt.hooks, featureFlags: FEATURE_FLAG_NAMES }
  const extra = scenario.cluster.add('x', {
    hooks,
    role: 'ram',
    seed: () => first.peer,
    site: 'east',
    firstNode: first,
  })
  const disk = await (await first.disk.subdirectory(GROUP_FOLDER)).subdirectory('2')
  const identity = { ...blankIdentity('x', 'x', 'ram'), name: 'rabbit-2@a' }
  await scenario.await(new IdentityStore({ disk }, identity).keep(identity))
  extra.mount(disk)
  extra.start()
  await scenario.cluster.settle('the group has formed')

  const stopExtra = async () => {
    await scenario.await(new Promise((resolve) => extra.stopApp(async () => resolve())))
    first.group.pop()
    await scenario.cluster.pass(2_000)
  }
  const folders = () => scenario.await(first.disk.find(GROUP_FOLDER).listDirectories())
  return { scenario, first, extra, stopExtra, folders }
}

/** For one start of the first node. */
function supervise({ disk, process, service, identity }) {
  const config = { nodeName: identity.name, nodesPerMachine: 1, dataDirectory: 'data' }
  const isNeeded = async (metadata, id) => (await findDependentQueue(metadata, id)) !== undefined
  const ports = { disk, clock: process, crc32: checksum, log: SILENT_LOG, isNeeded }
  const surplus = new SurplusNodes({ config, ...ports })
  const app = {
    metadata: service.current,
    barrier: () =>
      new Promise((resolve, reject) => service.barrier((error) => (error ? reject(error) : resolve(ok())))),
    forgetMember: (id) => new Promise((resolve) => service.forget(id, resolve)),
    view: () => ({ reaches: service.status().members.flatMap((one) => (one.reachable ? one.record.name : [])) }),
  }
  const shrink = async () => {
    await surplus.dropUnused(app)
    for (const number of surplus.numbers) await surplus.markVacated(app, number)
    await surplus.removeVacated(app)
  }
  return { surplus, app, shrink }
}

test('NODE-GROUP-5: the next start finishes a removal, after a power cut at any step', { timeout: 120_000 }, () =>
  Scenario.afterEachStep(async (cutPower) => {
    const { scenario, first, extra, stopExtra, folders } = await withGroup()
    await scenario.addQueue(extra, 'q')
    await scenario.publish(extra, 'q', ['moved'])
    await scenario.propose(first, { kind: 'moveReplica', uid: scenario.queue('q').uid, node: first.id })
    await scenario.cluster.settle('the queue has moved', () => scenario.queue('q').syncSet.join() === first.id)
    await stopExtra()
    let isRemoved = false
    void supervise(first)
      .shrink()
      .then(() => {
        isRemoved = true
      })

    await cutPower(scenario, [first], () => isRemoved)
    await scenario.start([first])
    const isMember = () => first.metadata.member(extra.id) !== undefined
    if (isMember()) expect(await folders(), 'a member has its folder').toHaveLength(1)
    else expect(await folders(), 'a removed member is not started').not.toContain('2')
    await scenario.await(supervise(first).shrink())

    expect(await folders()).toEqual([])
    expect(isMember()).toBe(false)
    expect(await scenario.consume(first, 'q')).toEqual(['moved'])
  }),
)

test.each(['2', '2.vacated'])('NODE-GROUP-5: the folder %s stays while a queue needs its node', async (name) => {
  const { scenario, first, extra, stopExtra, folders } = await withGroup()
  await scenario.addQueue(extra, 'q')
  await stopExtra()
  if (name !== '2') await scenario.await(first.disk.find(GROUP_FOLDER).rename('2', name))

  await expect(scenario.await(supervise(first).shrink())).rejects.toThrow('a queue still has a replica')
  expect(await folders()).toEqual(['2'])
})

test('a folder stays while a disc node is unreachable', async () => {
  const { scenario, first, stopExtra, folders } = await withGroup(3)
  scenario.east[2].crash()
  await stopExtra()

  await expect(scenario.await(supervise(first).shrink())).rejects.toThrow('rabbit@c is unreachable')
  expect(await folders()).toEqual(['2'])
})

test('a folder with saved messages stays, although no queue needs its node', async () => {
  const { scenario, first, extra, stopExtra, folders } = await withGroup(1, 1)
  const { cluster, west } = scenario
  cluster.cutSites()
  await scenario.addQueue(extra, 'q')
  await scenario.publish(extra, 'q', ['only here'])
  await scenario.promote(west)
  cluster.network.healAll()
  await scenario.awaitReturn([first, extra])
  await scenario.propose(west[0], { kind: 'setStandbyVhosts', vhosts: [] })
  expect(scenario.savedCount()).toBe(1)
  await stopExtra()

  await expect(scenario.await(supervise(first).shrink())).rejects.toThrow('saved for republishing')
  expect(await folders()).toEqual(['2'])
})

test('a folder is set aside only if the cluster has removed its node, and is then never deleted', async () => {
  const { scenario, first, extra, stopExtra, folders } = await withGroup()
  await stopExtra()
  const { surplus, app, shrink } = supervise(first)
  await expect(scenario.await(surplus.setAside(app, 2))).rejects.toThrow('has the data of member')

  await scenario.await(app.forgetMember(extra.id))
  await scenario.await(surplus.setAside(app, 2).then(shrink))
  expect(await folders()).toEqual([expect.stringMatching(/^2\.forgotten-\d+$/)])
})
