// Files with the keys and values that people have for RabbitMQ: a node starts with each of them, and its default user may work.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { freePort, LocalNode } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterEach, beforeEach, expect, test } from 'vitest'

const SAMPLES = resolve(import.meta.dirname, '../../packages/config/testdata')
let folder = ''

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'warren-configurations-'))
  writeFileSync(join(folder, 'cookie'), 'ONECOOKIE', { mode: 0o600 })
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

test.each(readdirSync(SAMPLES))('a node starts with %s', async (name) => {
  const definitions = join(folder, 'definitions.json')
  writeFileSync(definitions, JSON.stringify({ rabbit_version: '3.10.8', parameters: [], policies: [] }))
  const file = join(folder, name)
  const sample = readFileSync(join(SAMPLES, name), 'utf8').replaceAll('/etc/rabbitmq/definitions.json', definitions)
  // With Kubernetes discovery, a node whose name has no ordinal starts only if it is meant to be alone.
  const alone = sample.includes('peer_discovery_k8s') ? 'cluster_formation.target_cluster_size_hint = 1' : ''
  writeFileSync(file, `${sample}\n${alone}\n`)
  const local = ['--amqp-host', '127.0.0.1', '--cluster-host', '127.0.0.1']
  const node = new LocalNode({
    name: 'rabbit@localhost',
    folder: join(folder, 'node'),
    cookieFile: join(folder, 'cookie'),
    amqpPort: await freePort(),
    clusterPort: await freePort(),
    flags: ['--config', file, ...local],
  })
  node.start()
  try {
    await node.ready()
    const given = (key: string, preset: string): string =>
      new RegExp(`^${key} = (.*)$`, 'm').exec(readFileSync(file, 'utf8'))?.[1] ?? preset
    const [username, password] = [given('default_user', 'guest'), given('default_pass', 'guest')]
    const client = await connect({
      hostname: '127.0.0.1',
      port: node.options.amqpPort,
      username,
      password,
      vhost: given('default_vhost', '/'),
    })
    const channel = await client.createChannel()
    await channel.assertQueue('orders')
    await channel.bindQueue('orders', 'amq.topic', '#')
    await client.close()
    const passedOver = readFileSync(node.logFile, 'utf8').match(/RabbitMQ settings without effect/g) ?? []
    expect(passedOver.length).toBeLessThanOrEqual(1)
  } finally {
    await node.kill()
  }
})
