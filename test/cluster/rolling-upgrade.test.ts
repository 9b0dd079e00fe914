// Upgrades a cluster of the previous release to this checkout, node by node, with the commands of the manual.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { VERSION } from '@warren/config'
import { PREVIOUS_RELEASE } from '@warren/model'
import { withChannel } from '@warren/testkit/embedded'
import { captureDuring, NetworkCluster, skipWithoutCapture } from '@warren/testkit/network'
import { LocalNode, localNodes, nodeNumber, until } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE, RELEASES } from '@warren/testkit/stored-data'
import { type ConfirmChannel, connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { StompSocket } from '../conformance/protocols/stomp-socket.ts'
import { storeMqttState } from './mqtt-state.ts'
import { BACKLOGS, Load, TYPES, upgradeCommands, WAIT_MS } from './rolling-load.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const TEST_MS = 900_000

/** Changes metadata and dead-letters a message between two nodes, which may run different versions. */
async function deadLetter(name: string, first: LocalNode, second: LocalNode): Promise<void> {
  await withChannel({ url: first.uri }, (channel) => channel.assertQueue(`${name}.dead`, { arguments: TYPES.quorum }))
  await withChannel({ url: second.uri }, async (channel) => {
    await channel.assertQueue(name, { messageTtl: 0, deadLetterExchange: '', deadLetterRoutingKey: `${name}.dead` })
    channel.sendToQueue(name, Buffer.from(name), { persistent: true })
    await channel.waitForConfirms()
    await until(
      `${name} is dead-lettered`,
      async () => (await channel.checkQueue(`${name}.dead`)).messageCount === 1,
      WAIT_MS,
    )
  })
}

async function declare(node: LocalNode, declaration: (channel: ConfirmChannel) => Promise<unknown>): Promise<void> {
  const connection = (await connect(node.uri)).on('error', () => undefined)
  const channel = (await connection.createConfirmChannel()).on('error', () => undefined)
  await declaration(channel).finally(() => connection.close().catch(() => undefined))
}

/** STOMP must work with a queue and the operator commands of the released version. */
async function useStomp(upgraded: LocalNode, released: LocalNode): Promise<void> {
  await declare(released, (channel) => channel.assertQueue('stomp'))
  const client = await StompSocket.open(
    upgraded.port('stomp'),
    { login: 'guest', passcode: 'guest' },
    upgraded.options.address,
  )
  client.send('SEND', { destination: '/queue/stomp', persistent: 'true', receipt: 1 }, 'hello')
  expect(await client.next()).toMatchObject({ command: 'RECEIPT' })
  client.send('SUBSCRIBE', { id: 1, destination: '/queue/stomp', ack: 'client' })
  client.send('NACK', { id: (await client.next()).headers.ack })
  expect(await client.next()).toMatchObject({ body: 'hello', headers: { redelivered: 'true' } })
  for (const node of [upgraded, released]) expect(await node.mustCtl('list_connections', 'protocol')).toMatch(/STOMP/i)
  for (const list of ['list_mqtt_sessions', 'list_mqtt_retained', 'list_stream_connections'])
    await upgraded.mustCtl(list)
}

test('the Kubernetes manifest waits for the same queues as the manual before it drains a node', () => {
  const steps = (text: string): readonly string[] =>
    text.match(/await_online_(?:quorum|synchronized)\w+|\bdrain$/gm) ?? []
  const expected = ['await_online_quorum_plus_one', 'await_online_synchronized_mirror', 'drain']
  expect(steps(upgradeCommands().join('\n'))).toEqual(expected)
  expect(steps(readFileSync(join(ROOT, 'deploy/kubernetes/warren.yaml'), 'utf8'))).toEqual(expected)
})

const { commit: COMMIT } = LAST_RELEASE

test('every release in the changelog is in the list from which the upgrade tests start', () => {
  const page = readFileSync(join(ROOT, 'packages/docs/changelog.md'), 'utf8')
  const { version: current } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  // The commit of a release cannot contain its own hash.
  const listed = (page.match(/(?<=^## )\d+\.\d+\.\d+$/gm) ?? []).filter((version) => version !== current.split('-')[0])
  const released = RELEASES.map(({ version }) => version)
  expect(listed.reverse()).toEqual(released.slice(released.indexOf(PREVIOUS_RELEASE)))
})

test('the previous release is the last one before this version, without its patch number', () => {
  const minorOf = (version: string): string => version.split('.', 2).join('.')
  const previous = RELEASES.findLast(({ version }) => minorOf(version) !== minorOf(VERSION))
  expect(PREVIOUS_RELEASE, 'see "Releasing" in contributing.md').toBe(`${minorOf(previous.version)}.0`)
})

test('a rolling upgrade from the previous release nacks and loses nothing, and stays encrypted', {
  timeout: TEST_MS,
}, async (context) => {
  context.skip(!hasReleasedCommit(COMMIT), `this clone lacks the released commit ${COMMIT}: run git fetch --unshallow`)
  skipWithoutCapture(context)
  const programs = extractRelease(COMMIT)
  const cluster = await NetworkCluster.start({ count: 3, programs, ports: { mqtt: 1883, stomp: 61_613, stream: 5552 } })
  onTestFinished(() => cluster.close())
  const nodes = [...cluster.nodes]
  const upgraded = nodes.map(({ options }) => new LocalNode({ ...options, programs: undefined }))
  const node = (number: number): LocalNode => nodeNumber(nodes, ((number - 1) % 3) + 1)
  await node(1).mustCtl('set_policy', 'ha', '^mirrored', '{"ha-mode":"all","ha-sync-mode":"automatic"}')
  for (const number of [1, 2, 3])
    await withChannel({ url: node(number).uri }, async (channel) => {
      for (const [type, settings] of Object.entries(TYPES))
        for (const name of [number, 'backlog']) await channel.assertQueue(`${type}.${name}`, { arguments: settings })
    })

  const isReadable = async (name: string): Promise<boolean> =>
    (await captureDuring(cluster.namespaces, () => deadLetter(name, node(1), node(2)))).includes(name)
  const remoteCtl = ({ options }: LocalNode, version: typeof programs | undefined): LocalNode =>
    new LocalNode({ ...options, programs: version, launcher: cluster.namespaces.launcher(3) })
  expect(await isReadable('before.upgrade')).toBe(false)

  const checkMqttState = await storeMqttState(node)
  const load = new Load()
  for (const number of [1, 2, 3])
    await load.during(node(number + 1), async () => {
      await load.progress()
      for (const line of upgradeCommands()) {
        const { options } = node(number)
        if (line.startsWith('ctl '))
          await node(number).mustCtl(...line.replace('/var/lib/warren', options.folder).split(' ').slice(1))
        else if (line.startsWith('systemctl stop')) expect(await node(number).stop()).toBe(0)
        else if (line.startsWith('systemctl start')) {
          await load.progress()
          nodes[number - 1] = nodeNumber(upgraded, number)
          node(number).start()
        }
      }
      await deadLetter(`forward.${number}`, node(number), node(number + 1))
      await deadLetter(`backward.${number}`, node(number + 1), node(number))
      if (number > 1) return
      await useStomp(node(1), node(2))
      await remoteCtl(node(2), undefined).mustCtl('status')
      expect(await isReadable('during.upgrade')).toBe(false)
    })
  await load.during(node(1), async () => {
    await remoteCtl(node(1), programs).mustCtl('enable_feature_flag', 'all')
    await load.progress()
    expect(await isReadable('after.upgrade')).toBe(false)
  })

  await checkMqttState()
  expect(await node(2).mustCtl('list_feature_flags')).not.toContain('disabled')
  await withChannel({ url: node(3).uri }, async (channel) => {
    for (const queue of BACKLOGS) {
      const { messageCount } = await channel.checkQueue(queue)
      const stored: string[] = []
      await channel.consume(queue, (message) => stored.push(String(message?.content)), { noAck: true })
      await until(`${queue} is read`, () => stored.length === messageCount, WAIT_MS)
      expect(stored).toEqual(load.confirmed.get(queue))
    }
  })
})

test('a node can return to the previous release until the feature flags are enabled', {
  timeout: TEST_MS,
}, async (context) => {
  context.skip(!hasReleasedCommit(COMMIT), `this clone lacks the released commit ${COMMIT}`)
  const folder = mkdtempSync(join(tmpdir(), 'warren-downgrade-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const { options } = nodeNumber(await localNodes(1, folder), 1)
  const released = new LocalNode({ ...options, programs: extractRelease(COMMIT) })
  const current = new LocalNode({ ...options, flags: ['--zone', 'a', '--machine', 'm'] })
  onTestFinished(async () => {
    await Promise.all([released.kill(), current.kill()])
    rmSync(folder, { recursive: true, force: true })
  })
  const bodies = (round: number): string[] => [`small ${round}`, `large ${round}`.padEnd(2 ** 21)]
  for (const [round, node] of [released, current, released].entries()) {
    node.start()
    await node.ready(WAIT_MS)
    await withChannel({ url: node.uri }, async (channel) => {
      for (const [queue, settings] of Object.entries(TYPES)) {
        const { messageCount } = await channel.assertQueue(queue, { arguments: settings })
        expect(messageCount).toBe(round === 0 ? 0 : 2)
        for (const body of round === 0 ? [] : bodies(round - 1))
          expect((await channel.get(queue, { noAck: true })).content.toString() === body).toBe(true)
        for (const body of bodies(round)) channel.sendToQueue(queue, Buffer.from(body), { persistent: true })
      }
      await channel.waitForConfirms()
    })
    expect(await node.stop()).toBe(0)
  }

  current.start()
  await current.ready(WAIT_MS)
  const hasNewFlags = (await current.mustCtl('list_feature_flags')).includes('disabled')
  await current.mustCtl('enable_feature_flag', 'all')
  expect(await current.stop()).toBe(0)
  released.start()
  if (!hasNewFlags) {
    await released.ready(WAIT_MS)
    return
  }

  expect(await released.exited()).not.toBe(0)
  // The release notices the unknown flag in its log, or when it announces itself.
  expect(released.logTail()).toMatch(/feature flag|featureFlagsMissing/)
})
