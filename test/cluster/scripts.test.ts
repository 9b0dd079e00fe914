// What deployment scripts rely on: -detached, the PID file, systemd readiness, thresholds, plugins, and
// join_cluster on a running node.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { clusterStatus, type LocalNode, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const WARREN = resolve(import.meta.dirname, '../../packages/server/bin/warren.js')

let cluster: ProcessCluster
beforeAll(async () => {
  cluster = await startCluster(2, { joined: false })
})
afterAll(() => cluster.close())

function addressOf({ name, options }: LocalNode): string {
  return `${name}:${options.clusterPort}`
}

test('join_cluster refuses on a running node that has data, and leaves the node as it was', async () => {
  const [seed, node] = [cluster.node(1), cluster.node(2)]
  const client = await connect(node.uri)
  const channel = await client.createChannel()
  await channel.assertQueue('orders', { durable: true })
  await node.control('add_user', ['bob', 'secret'])
  const { exitCode, stderr } = await node.ctl('join_cluster', addressOf(seed))
  expect([exitCode, stderr]).toEqual([69, expect.stringContaining(`data of node ${node.name}: 1 queue, 1 user.`)])
  await channel.deleteQueue('orders') // The connection has survived.
  await node.control('delete_user', ['bob'])
  await client.close()
})

test('a running node is running again after a join that failed', async () => {
  const [seed, node] = [cluster.node(1), cluster.node(2)]
  await seed.control('stop_app', [])
  expect((await node.ctl('join_cluster', addressOf(seed))).stderr).toContain('cannot_discover_cluster')
  await (await connect(node.uri)).close()
  await seed.control('start_app', [], 60_000)
})

test('a running node without data joins, and a second join changes nothing', async () => {
  const [seed, node] = [cluster.node(1), cluster.node(2)]
  await node.mustCtl('rabbitmq-plugins', 'enable', 'rabbitmq_event_exchange')
  await node.mustCtl('join_cluster', addressOf(seed))
  expect((await clusterStatus(node)).running).toEqual([seed.name, node.name])
  expect(await node.mustCtl('join_cluster', addressOf(seed))).toContain('already a member')
  const { stderr } = await node.ctl('join_cluster', `other@localhost:${seed.options.clusterPort}`)
  expect(stderr).toContain(`already clustered with ${seed.name}`)
})

test.each([
  ['set_vm_memory_high_watermark', '0', '0.9', 'low on memory'],
  ['set_disk_free_limit', '1000000GB', '50MB', 'low on disk'],
])('%s is in force on every node when it returns', async (command, tight, loose, reason) => {
  const client = await connect(cluster.node(2).uri)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('probe')
  const blocked = once(client, 'blocked')
  await cluster.node(1).control(command, [tight])
  channel.sendToQueue('probe', Buffer.from('x'))
  const confirmed = channel.waitForConfirms()
  expect(await Promise.race([blocked, confirmed])).toEqual([reason])
  await cluster.node(1).control(command, [loose])
  await confirmed
  await client.close()
})

test('the event exchange is enabled and disabled with rabbitmq-plugins', async () => {
  const plugins = (number: number, command: string) =>
    cluster.node(number).ctl('rabbitmq-plugins', command, 'rabbitmq_event_exchange')
  expect((await plugins(2, 'is_enabled')).exitCode).toBe(69)
  expect((await plugins(1, 'enable')).exitCode).toBe(0)
  expect((await plugins(2, 'is_enabled')).exitCode).toBe(0)
  const client = await connect(cluster.node(2).uri)
  const channel = await client.createChannel()
  await channel.bindQueue('probe', 'amq.rabbitmq.event', 'queue.created')
  await channel.assertQueue('announced')
  await until('the event arrives', async () => {
    const message = await channel.get('probe', { noAck: true })
    return message !== false && message.properties.headers?.['name'] === 'announced'
  })
  await client.close()
  expect((await plugins(2, 'disable')).exitCode).toBe(0)
  expect(JSON.stringify(await cluster.node(1).list('list_exchanges', ['name']))).not.toContain('amq.rabbitmq.event')
})

test('a detached node writes its PID file, and is reported ready only when it accepts connections', async () => {
  const [other, node] = [cluster.node(1), cluster.node(2)]
  const { name, folder, cookieFile, amqpPort, clusterPort } = node.options
  await node.kill()
  await other.kill()
  const root = dirname(folder)
  const [pidFile, notified] = [join(root, 'run', 'rabbitmq.pid'), join(root, 'notified')]
  mkdirSync(join(root, 'bin'))
  writeFileSync(join(root, 'bin', 'systemd-notify'), '#!/bin/sh\necho "$@" > "$NOTIFY_SOCKET"\n', { mode: 0o755 })
  const flags = `--name ${name} --amqp-port ${amqpPort} --cluster-port ${clusterPort} --http-port none --metrics-port none`
  const start = () =>
    promisify(execFile)(
      process.execPath,
      [WARREN, '-detached', '--data-dir', folder, '--cookie-file', cookieFile, ...flags.split(' ')],
      {
        env: {
          ...process.env,
          PATH: `${join(root, 'bin')}:${process.env['PATH']}`,
          TMPDIR: root,
          NOTIFY_SOCKET: notified,
          RABBITMQ_PID_FILE: pidFile,
        },
      },
    )
  const { stdout } = await start()
  const pid = Number(/process (\d+)/.exec(stdout)?.[1])
  try {
    expect(readFileSync(pidFile, 'utf8')).toBe(String(pid))
    await expect(start()).rejects.toMatchObject({ code: 69, stderr: expect.stringContaining(String(pid)) })
    // Without the other member there is no majority, so the node cannot listen yet.
    expect(existsSync(notified)).toBe(false)
    other.start()
    await until('systemd is notified', () => readFileSync(notified, 'utf8') === '--ready\n', 60_000)
    await (await connect(node.uri)).close()
    await node.mustCtl('wait', pidFile)
    expect(readFileSync(join(folder, 'warren.log'), 'utf8')).toContain('application started')
    process.kill(pid, 'SIGTERM')
    await until('the PID file is removed', () => !existsSync(pidFile), 90_000)
  } catch (error) {
    process.kill(pid, 'SIGKILL')
    throw error
  }
}, 240_000)
