// The manual's recovery page. Each situation causes a failure, types the section's commands, and checks what is lost.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { examplesOf, MANUAL } from '@warren/testkit/manual'
import type { Machine, Site } from '../machine.ts'
import { ADD_ADMIN, PASSWORD, publish as publishBody, withChannel } from '../service.ts'
import { declare, expectLogged, expectMessages, expectOutput, queueColumn, soon } from './expectations.ts'
import type { Reader } from './reader.ts'
import type { Scenario } from './scenario.ts'
import { bootStopped, COOKIE, DATA, formCluster, KILL, onEach, type Three } from './three-nodes.ts'

const PAGE = 'recovery.md'
const SNAPSHOT = '/var/tmp/snapshot'
const START = 'systemctl start warren'
const STOP = 'systemctl stop warren'
/** The node is as after the step of the page that installs the cluster's cookie. */
const WIPE = `rm -r ${DATA}/*`
const COPY_DATA = `mkdir -p ${SNAPSHOT} && tar -C ${DATA} --exclude 'node.pid*' -cf - . | tar -C ${SNAPSHOT} -xpf -`
/** A volume snapshot is atomic, so the node pauses during the copy. */
const TAKE_SNAPSHOT = `systemctl kill --signal STOP warren\n${COPY_DATA}\nsystemctl kill --signal CONT warren`
const RESTORE_SNAPSHOT = `${WIPE} && mv ${SNAPSHOT}/* ${DATA}`
/** Prints the log file that has the node's first message. */
const FIRST_SEGMENT = `grep -l 'a message in orders' ${DATA}/messages/*.segment | sed -n 1p`
const ENABLE_MQTT = 'ctl rabbitmq-plugins enable rabbitmq_mqtt'

interface Situation {
  readonly site: Site
  readonly reader: Reader
  readonly nodes: Three
  readonly one: Machine
  readonly two: Machine
  readonly three: Machine
}

export const RECOVERY: Scenario[] = []

/**
 * Tests consecutive sections on a new cluster. Node three leads the quorum queue `orders`, the mirrored queue `prices`
 * and the unreplicated queue `invoices`, each with one message.
 */
function situation(sections: readonly string[], play: (situation: Situation) => Promise<void>): void {
  RECOVERY.push({
    page: PAGE,
    sections,
    play: async ({ site, reader, cluster }) => {
      const nodes = await cluster()
      const [one, two, three] = nodes
      await one.run(`${ADD_ADMIN} && ctl set_policy mirror '^prices$' '{"ha-mode":"all"}'`)
      await publish(three, 'orders', 'prices', 'invoices')
      await expectInSync(one)
      await play({ site, reader, nodes, one, two, three })
    },
  })
}

async function publish(machine: Machine, ...queues: readonly string[]): Promise<void> {
  for (const queue of queues) {
    await declare(machine, queue, queue === 'orders' ? 'quorum' : 'classic')
    await publishBody(machine.address, [queue], `a message in ${queue}`)
  }
}

function expectInSync(machine: Machine): Promise<void> {
  return soon('three replicas are in sync', async () => {
    const { orders, prices } = await queueColumn(machine, 'sync_set')
    assert.deepEqual(
      [orders, prices].map((nodes) => (nodes as string[]).length),
      [3, 3],
    )
  })
}

situation(['All nodes have stopped'], async ({ nodes, one, reader }) => {
  await onEach(nodes, KILL)
  await reader.type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(['A node has lost its disk', 'A lost disk has returned'], async ({ one, three, reader }) => {
  await three.run(`${ENABLE_MQTT}\n${KILL}\n${COPY_DATA}\n${WIPE}`)
  await publish(one, 'orders')
  await reader.type(2)
  await expectMessages(one, { orders: 2, prices: 1, invoices: 0 })
  await expectInSync(one)
  await three.run('ctl check_port_listener 1883')

  await publish(one, 'invoices')
  await reader.type(2)
  await three.run(RESTORE_SNAPSHOT)
  await reader.type()
  await expectMessages(one, { orders: 2, prices: 1, invoices: 2 })
})

situation(['A machine is lost'], async ({ one, three, reader }) => {
  await three.run(`${KILL}\n${WIPE}`)
  await publish(one, 'orders')
  await reader.type()
  await expectMessages(one, { orders: 2, prices: 1, invoices: 0 })
  await expectInSync(one)
})

situation(['The majority of the nodes is lost'], async ({ one, two, three, reader }) => {
  await onEach([two, three], KILL)
  await expectLogged(one, 'no metadata quorum: declarations and other changes will fail')
  await reader.type()
  await publish(one, 'orders', 'prices')
  await expectMessages(one, { orders: 2, prices: 2 })
})

situation(['The whole cluster is lost'], async ({ nodes, one, reader }) => {
  await one.run('ctl backup /var/backups/warren.backup')
  await publish(one, 'orders')
  await onEach(nodes, `${KILL}\n${WIPE}`)
  await onEach(nodes, START)
  await formCluster(nodes)
  await reader.type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
  await expectInSync(one)
})

situation(['A disk was restored from a snapshot'], async ({ nodes, one, three, reader }) => {
  await three.run(TAKE_SNAPSHOT)
  await publish(three, 'orders', 'prices', 'invoices')
  await expectInSync(one)
  await onEach(nodes, STOP)
  await three.run(RESTORE_SNAPSHOT)
  await reader.type()
  await expectMessages(one, { orders: 2, prices: 2, invoices: 1 })
})

situation(['All disks were restored from snapshots'], async ({ nodes, one, three, reader }) => {
  for (const machine of nodes) await machine.run(TAKE_SNAPSHOT)
  await publish(three, 'orders', 'prices', 'invoices')
  await onEach(nodes, `${KILL}\n${RESTORE_SNAPSHOT}`)
  await reader.type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(['The message log is corrupt'], async ({ one, two, three, reader }) => {
  await two.run(`cp "$(${FIRST_SEGMENT})" /srv/shared/foreign.segment`)
  await three.run(`${STOP}\ncp /srv/shared/foreign.segment "$(${FIRST_SEGMENT})"`)
  await assert.rejects(three.run(START))
  await expectLogged(three, 'message log is corrupt')
  await reader.type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 0 })
  await expectInSync(one)
})

situation(['Messages are damaged'], async ({ one, three, reader }) => {
  await publish(three, 'invoices')
  await three.run(`${STOP}
    file=$(${FIRST_SEGMENT})
    offset=$(grep -abo 'a message in invoices' "$file" | sed -n '1s/:.*//p')
    printf b | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
    ${START}`)
  await soon('the intact message is delivered', async () =>
    assert(await withChannel(three.address, (channel) => channel.get('invoices'))),
  )
  await expectLogged(three, 'messages are damaged on disk and lost')
  assert.match(await one.run('ctl list_damaged_messages'), /invoices/)
  await reader.type()
  assert.doesNotMatch(await one.run('ctl list_damaged_messages --silent'), /invoices/)
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(['Saved messages wait after a partition'], async ({ one, two, three, reader }) => {
  await one.run(STOP)
  await publish(three, 'orders', 'prices')
  await onEach([two, three], KILL)
  await one.run(`ctl force_boot --data-dir ${DATA}\n${START}`)
  for (const queue of ['orders', 'prices']) await withChannel(one.address, (channel) => channel.deleteQueue(queue))
  for (const machine of [two, three]) await machine.run(START)
  await expectLogged(three, 'salvage: messages cannot be republished yet: retrying later')
  await expectOutput(one, 'ctl cluster_status', /orders.*prices|prices.*orders/s)
  await reader.type(1)
  await declare(one, 'orders', 'quorum')
  await reader.type()
  await expectOutput(one, 'sleep 2; ctl cluster_status', /^(?!.*(?:orders|prices))/s)
  const { orders, prices } = await queueColumn(one, 'messages')
  assert(Number(orders) >= 2, `${orders} messages were republished`)
  assert.equal(prices, undefined, 'discarded')
})

situation(['A removed node still has messages', 'The cluster has split in two'], async ({ one, three, reader }) => {
  await three.run(STOP)
  await publish(one, 'orders')
  await one.run('ctl forget_cluster_node rabbit@node-3')
  await three.run('systemctl start --no-block warren')
  await expectLogged(three, 'inconsistent_cluster')
  await reader.type(3)
  await expectMessages(one, { orders: 2, prices: 1 })
  await expectMessages(three, { orders: 1, prices: 1, invoices: 1 })

  await reader.type(1, { replace: { PASSWORD } })
  await expectMessages(three, { orders: 1, prices: 1, invoices: 0 })
  await reader.type()
  await expectMessages(one, { orders: 2, prices: 1, invoices: 1 })
  await expectInSync(one)
})

situation(['A node is refused as a copy'], async ({ one, three, reader }) => {
  // The member moves to another directory and other ports, which makes the service's directory a copy of it.
  await three.run(`${STOP}\n${COPY_DATA}
    systemd-run --unit original --uid warren warren --name rabbit@node-3 --data-dir ${SNAPSHOT} \\
      --cookie-file ${COOKIE} --amqp-port 5682 --cluster-port 25682 --http-port none --metrics-port none`)
  await expectInSync(one)
  await assert.rejects(three.run(START))
  assert.equal(await three.run('systemctl show --value --property ExecMainStatus warren'), '69\n')
  await expectLogged(three, "another process is running with this node's id")
  await reader.type(1)
  await three.run('systemctl stop original')
  await reader.type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(['Making a staging copy'], async ({ site, nodes, one, reader }) => {
  const copy = async (original: Machine, host: Machine['host']): Promise<Machine> => {
    const machine = await bootStopped(site, host)
    await original.run(`${TAKE_SNAPSHOT}\nmv ${SNAPSHOT} /srv/shared/${host}`)
    await machine.run(`cp -a /srv/shared/${host}/. ${DATA} && rm -r /srv/shared/${host}`)
    return machine
  }
  const staging = [
    await copy(nodes[0], 'stage-1'),
    await copy(nodes[1], 'stage-2'),
    await copy(nodes[2], 'stage-3'),
  ] as const
  const [first, ...others] = staging
  reader.machines = staging

  await reader.type(1)
  const cookie = await first.run(`cat ${COOKIE}`)
  for (const machine of others) await machine.run('umask 077 && cat >staging.cookie', {}, cookie)
  await reader.type(1)
  await onEach(staging, START)
  await reader.type()
  await expectInSync(first)
  await publish(first, 'orders')
  await expectMessages(first, { orders: 2, prices: 1, invoices: 1 })
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
  for (const machine of staging) await machine.destroy()
})

situation(["The administrator's password is lost", 'Rehearsing a restore'], async ({ one, reader }) => {
  // The copy has the plugin too, and must leave its port to production.
  await one.run(ENABLE_MQTT)
  await reader.typeUpTo('detach_copy')
  const pid = await one.run(`cat ${DATA}/node.pid`)
  await reader.type()
  assert.equal(await one.run(`cat ${DATA}/node.pid`), pid, 'production has not restarted')
  await one.run('ctl check_port_listener 1883 && test ! -e /var/tmp/drill')
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

assert.deepEqual(
  RECOVERY.flatMap(({ sections = [] }) => sections).sort(),
  [...new Set(examplesOf(join(MANUAL, PAGE)).map(({ section }) => section))].sort(),
  `every section of ${PAGE} with commands has a situation`,
)
