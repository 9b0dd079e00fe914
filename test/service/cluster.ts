// A cluster of three machines, from its installation to the replacement of a lost machine.
import assert from 'node:assert/strict'
import { until } from '@warren/testkit/nodes'
import { passed } from '../containers/programs.ts'
import { Machine, type Site, WAIT_MS } from './machine.ts'
import { example } from './manual.ts'
import { NEXT_MARK, nextVersion } from './releases/release.ts'
import { bodiesOf, consolePage, get, PASSWORD, publish, upgrade, withChannel } from './service.ts'

type Three = readonly [Machine, Machine, Machine]

const COOKIE = '/var/lib/warren/.erlang.cookie'
const CONFIGURATION = '/etc/warren/warren.conf'
const MIRRORED = ['mirrored-1', 'mirrored-2', 'mirrored-3']
const QUORUM = ['quorum-1', 'quorum-2', 'quorum-3']
const REPLICATED = [...MIRRORED, ...QUORUM]

export async function checkCluster(site: Site): Promise<void> {
  const next = nextVersion(site.version)
  const [first, second, third] = await Promise.all([
    install(site, 'node-1'),
    install(site, 'node-2'),
    install(site, 'node-3'),
  ])
  await form([first, second, third])
  await declareQueues([first, second, third])
  await upgradeAll([first, second, third], next)

  await third.destroy()
  const replacement = install(site, 'node-3', next)
  replacement.catch(() => undefined) // `replace` reports the failure.
  const machines = [first, second, await replace(first, replacement)] as const
  await replaceByDiscovery(machines)

  for (const queue of REPLICATED) {
    const expected = ['before the upgrade', ...machines.map(({ host }) => `${host} upgraded`), 'node-3 lost']
    assert.deepEqual(await bodiesOf(machines[2].address, queue), expected, queue)
  }
  passed('every replicated queue has every confirmed message')
  await Promise.all(machines.map((machine) => machine.destroy()))
}

/** Each machine is a zone. The label takes effect at the node's next start. */
async function install(site: Site, host: Machine['host'], version = site.version): Promise<Machine> {
  const machine = await Machine.boot(site, host)
  await machine.run('ln -s /srv/shared/next/* .')
  await machine.run(example('install.md', 'Running as a systemd service'), { VERSION: version })
  await machine.run(`echo 'node.zone = zone-of-${machine.host}' >>${CONFIGURATION}`)
  return machine
}

async function join(machine: Machine, member: Machine): Promise<void> {
  await machine.write('/root/erlang.cookie', await member.run(`cat ${COOKIE}`))
  await machine.run(example('install.md', 'Forming a cluster of three'))
}

async function form(machines: Three): Promise<void> {
  const [first, second, third] = machines
  passed('install.md installs and starts the service on three machines')
  await second.run('ctl export_definitions /var/lib/warren/own.json')
  for (const machine of [second, third]) await join(machine, first)
  await second.run(`test -s /var/lib/warren/own.json -a -s ${COOKIE}`)
  await third.run(example('install.md', 'Forming a cluster of three', 1), { PASSWORD })

  for (const machine of machines) {
    await consolePage(machine)
    const headers = { authorization: `Basic ${btoa(`admin:${PASSWORD}`)}` }
    const nodes = await get(machine, 'api/nodes?columns=running', headers)
    assert.deepEqual(await nodes.json(), Array(3).fill({ running: true }))
  }
  passed('the nodes form a cluster, and each serves the console')
}

async function declareQueues([first, , third]: Three): Promise<void> {
  await first.run(`ctl set_policy two ^mirrored '{"ha-mode":"exactly","ha-params":2,"ha-sync-mode":"automatic"}'`)
  await withChannel(first.address, async (channel) => {
    for (const queue of MIRRORED) await channel.assertQueue(queue)
    for (const queue of QUORUM) await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum' } })
  })
  await withChannel(third.address, async (channel) => {
    await channel.assertQueue('unreplicated')
    await channel.bindQueue('unreplicated', 'amq.direct', 'key')
  })
  await publish(first.address, REPLICATED, 'before the upgrade')
}

async function upgradeAll(machines: Three, version: string): Promise<void> {
  for (const machine of machines) {
    // The operator has stopped the node, so the package must not start it.
    const installation = `VERSION=${version}
      ${example('install.md', 'Upgrading and removing')}
      test "$(systemctl is-active warren)" = inactive`
    await upgrade(machine, installation, machines.length)
    assert.match(await consolePage(machine), new RegExp(NEXT_MARK))
    assert.equal(await machine.run('systemctl show --value --property Description warren'), `${NEXT_MARK}\n`)
    await publish(machine.address, REPLICATED, `${machine.host} upgraded`)
  }
  await machines[0].run(`${example('upgrading.md', 'Rolling upgrade', 1)}\nctl rebalance all`)
  passed('a newer package upgrades the code, the console and the unit, node by node')
}

function lostMachineStep(index: number): string {
  return example('recovery.md', 'A machine is lost', index)
}

/** Node 3 and its zone have been lost. */
async function replace(member: Machine, installed: Promise<Machine>): Promise<Machine> {
  await awaitRunning(member, 2)
  await publish(member.address, REPLICATED, 'node-3 lost')
  await member.run(`${lostMachineStep(0)}\n${lostMachineStep(1)}`)
  await member.run('test -s /root/definitions.json')

  const machine = await installed
  await join(machine, member)
  await member.run(lostMachineStep(3))

  assert.match(await member.run('ctl list_bindings'), /^amq.direct\texchange\tunreplicated\t/m)
  await expectBalanced(member)
  await member.run('ctl check_if_any_zone_is_critical')
  passed('recovery.md replaces a lost machine, whose successor leads its share of each queue type')
  return machine
}

/** Node 3 loses its disk, and returns with a list of peers. */
async function replaceByDiscovery([member, , machine]: Three): Promise<void> {
  await machine.run('systemctl stop warren && rm -r /var/lib/warren/*')
  await member.run(`${lostMachineStep(0)}\n${lostMachineStep(1)}`)
  await machine.run(`cat >>${CONFIGURATION}`, {}, `${example('clustering.md', 'Peer discovery')}\n`)
  await machine.run('systemctl start warren')
  await member.run(lostMachineStep(3))
  await expectBalanced(member)
  passed('a node that finds its peers by itself is replaced without join_cluster')
}

async function awaitRunning(member: Machine, count: number): Promise<void> {
  const hasCount = async (): Promise<boolean> =>
    JSON.parse(await member.run('ctl cluster_status --formatter json')).running_nodes.length === count
  await until(`${count} nodes are running`, hasCount, WAIT_MS)
}

async function expectBalanced(member: Machine): Promise<void> {
  const rows: { name: string; leader: string }[] = JSON.parse(
    await member.run('ctl list_queues name leader --formatter json'),
  )
  for (const queues of [MIRRORED, QUORUM]) {
    const leaders = rows.filter(({ name }) => queues.includes(name)).map(({ leader }) => leader)
    assert.deepEqual(leaders.sort(), ['rabbit@node-1', 'rabbit@node-2', 'rabbit@node-3'], `leaders of ${queues}`)
  }
}
