// The pages that run on the cluster of three. A page without an entry in PLAYS is typed from top to bottom.
import assert from 'node:assert/strict'
import { operatorPages } from '@warren/testkit/manual'
import { connect } from 'amqplib'
import { example, inlineCommands } from '../manual.ts'
import { ADD_ADMIN, bodiesOf, PASSWORD, publish } from '../service.ts'
import { declare, queueColumn, soon } from './expectations.ts'
import type { Scenario, Stage } from './scenario.ts'
import { bootWithService, COOKIE, onEach } from './three-nodes.ts'

const PLAYS: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  'backup.md': async ({ reader, cluster }) => {
    const [one, , three] = await cluster()
    await one.run(ADD_ADMIN)
    await declare(one, 'hello', 'quorum')
    await publish(one.address, ['hello'], 'Still here?')
    await reader.type()
    assert.deepEqual(await bodiesOf(three.address, 'hello'), ['Still here?'])
    assert.equal(await one.run('stat --format %a /var/backups/warren.{backup,tar}'), '600\n600\n')
  },

  'clustering.md': async ({ reader, cluster }) => {
    const [one, two] = await cluster()
    await reader.typeUpTo('rename_cluster_node')
    for (const machine of [one, two]) await machine.run(`echo '${two.address} new' >>/etc/hosts`)
    await reader.type(1, { replace: { '# Change the host name to "new" now.': 'hostname new' } })
    const status = JSON.parse(await one.run('ctl await_online_nodes 2 --quiet; ctl cluster_status --formatter json'))
    assert.deepEqual(status.running_nodes.sort(), ['rabbit@new', 'rabbit@node-1'])
  },

  'load-testing.md': async ({ reader, cluster }) => {
    await cluster()
    await reader.type(1, { replace: { '--time 30': '--time 2' } })
  },

  'operations.md': async ({ site, reader, cluster }) => {
    const [[one, , old], successor] = await Promise.all([cluster(), bootWithService(site, 'new-1')])
    await reader.type()

    await one.run(ADD_ADMIN)
    await declare(old, 'jobs', 'quorum')
    await publish(old.address, ['jobs'], 'from the old node')
    await successor.write('/root/erlang.cookie', await one.run(`cat ${COOKIE}`))
    await successor.run(example('install.md', 'Forming a cluster of three'))
    const commands = inlineCommands('operations.md', 'Replacing a node')
    const places = [successor, old, old, one, one]
    assert.equal(commands.length, places.length)
    for (const [index, command] of commands.entries())
      await places[index]?.run(command.replace('@new', `@${successor.host}`).replace('@old', `@${old.host}`))
    const { jobs } = await queueColumn(one, 'sync_set')
    assert.deepEqual((jobs as string[]).sort(), ['rabbit@new-1', 'rabbit@node-1', 'rabbit@node-2'])
    assert.deepEqual(await bodiesOf(successor.address, 'jobs'), ['from the old node'])
    await successor.destroy()
  },

  'shovels.md': async ({ site, reader, cluster }) => {
    const [[one], old] = await Promise.all([cluster(), bootWithService(site, 'old-1')])
    await old.run(`ctl add_vhost shop && ctl add_user mover secret && ctl set_permissions -p shop mover '.*' '.*' '.*'`)
    await one.run('ctl add_vhost shop')
    const connection = await connect(`amqp://mover:secret@${old.address}/shop`)
    const channel = await connection.createConfirmChannel()
    await channel.assertQueue('orders')
    const expectMoved = async (count: number): Promise<void> => {
      channel.sendToQueue('orders', Buffer.from('an order'))
      await channel.waitForConfirms()
      const list = 'ctl list_queues -p shop --silent name messages'
      await soon('the message is moved', async () => assert.equal(await one.run(list), `orders\t${count}\n`))
    }

    await reader.typeUpTo('from-bus')
    await expectMoved(1)
    await one.run('ctl delete_shovel from-old')
    await reader.type()
    await expectMoved(2)
    await connection.close()
    await old.destroy()
  },

  'tls.md': async ({ reader, cluster }) => {
    const nodes = await cluster()
    const [one] = nodes
    await reader.type(2, { replace: { 'DNS:$host': 'DNS:$host,DNS:node-1,DNS:node-2,DNS:node-3' } })
    await one.run('cat >>/etc/warren/warren.conf', {}, `${example('tls.md', 'TLS for clients')}\n`)
    await one.run(`warren --check && systemctl restart warren && ${ADD_ADMIN}`)
    const options = { ca: await one.run('cat ca.pem'), servername: 'hare' }
    const connection = await connect(`amqps://admin:${PASSWORD}@${one.address}`, options)
    await connection.close()

    await one.run('cp -p /etc/warren/*.pem /srv/shared/')
    await onEach(nodes, 'cp -p /srv/shared/*.pem /etc/warren/ && systemctl stop warren')
    for (const machine of nodes)
      await machine.run('cat >>/etc/warren/warren.conf', {}, `${example('tls.md', 'Certificates between nodes')}\n`)
    await onEach(nodes, 'warren --check && systemctl start warren')
    await one.run(`ctl await_online_nodes 3 && cd /etc/warren
      ctl -n rabbit@node-2 --tls-cacertfile ca.pem --tls-certfile hare.pem --tls-keyfile hare-key.pem ping`)
  },
}

async function typeAll({ reader, cluster }: Stage): Promise<void> {
  await cluster()
  await reader.type()
}

/** One scenario for each operator's page that `others` do not cover, so a new page needs no entry. */
export function remainingPages(others: readonly Scenario[]): readonly Scenario[] {
  return operatorPages()
    .filter((page) => !others.some((scenario) => scenario.page === page))
    .map((page) => ({ page, play: PLAYS[page] ?? typeAll }))
}
