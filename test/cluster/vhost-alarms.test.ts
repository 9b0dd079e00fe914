/** A vhost whose backlog fills one node's memory is blocked on every node, and another vhost continues. */
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const BODY = Buffer.alloc(2 ** 20)
/** More than the watermark, so that the test fails if nothing blocks the publisher. */
const MESSAGES_MAX = 400

test('the vhost that fills the memory of one node is blocked through another, until its queue is purged', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-vhost-alarms-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const config = join(folder, 'warren.conf')
  writeFileSync(config, 'vm_memory_high_watermark.absolute = 300MiB\nmessage_memory_limit = 1GiB\n')
  const cluster = await startCluster(2, { joined: true, flags: ['--config', config] })
  onTestFinished(() => cluster.close())
  const [leader, other] = [cluster.node(1), cluster.node(2)]
  await leader.control('add_vhost', ['greedy'])
  await leader.mustCtl('set_permissions', '-p', 'greedy', 'guest', '.*', '.*', '.*')

  const open = async (node, vhost) => {
    const connection = (await connect(`${node.uri}/${vhost}`)).on('error', () => {})
    const blocks = []
    const state = { isBlocked: false }
    connection.on('blocked', (reason) => {
      blocks.push(reason)
      state.isBlocked = true
    })
    connection.on('unblocked', () => (state.isBlocked = false))
    const channel = await connection.createConfirmChannel()
    await channel.assertQueue('q')
    const publish = (body) => new Promise((done) => channel.sendToQueue('q', body, {}, done))
    return { connection, channel, blocks, state, publish }
  }
  const [consumer, modest] = [await open(leader, 'greedy'), await open(leader, '%2F')]
  const greedy = await open(other, 'greedy')

  // A garbage collection can end the alarm. The publisher then continues, and raises it again.
  let isPublishing = true
  const fillQueue = async () => {
    for (let count = 0; count < MESSAGES_MAX && isPublishing; count += 1) await greedy.publish(BODY)
  }
  await Promise.race([once(greedy.connection, 'blocked'), fillQueue()])
  expect(greedy.blocks).toEqual(["low on memory in vhost 'greedy'"])
  expect(await modest.publish(BODY), 'confirmed without an error').toBeNull()
  expect(await consumer.channel.get('q', { noAck: true })).not.toBe(false)

  const finding = { type: 'vhost_alarm', object: 'greedy', facts: { resource: 'memory', node: leader.name } }
  const list = async (command) => JSON.parse(await other.mustCtl(command, '--formatter', 'json'))
  const alarmFindings = async () => (await list('list_findings')).filter(({ type }) => type.endsWith('alarm'))
  await expect.poll(alarmFindings).toMatchObject([finding])
  const greatestUse = async () => (await list('list_vhost_resources'))[0]
  await expect.poll(greatestUse).toMatchObject({ vhost: 'greedy', node: leader.name, alarms: ['memory'] })
  const alarm = `Memory alarm on node ${leader.name} for virtual host 'greedy' only`
  await expect.poll(() => other.mustCtl('alarms')).toContain(alarm)

  isPublishing = false
  await consumer.channel.purgeQueue('q')
  await until('the publisher is unblocked', async () => !greedy.state.isBlocked)
  expect(await greedy.publish(BODY), 'confirmed without an error').toBeNull()
  expect(modest.blocks).toEqual([])
})
