// The data of every release opens whole after a full stop, and its backups are restored whole.
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { REQUIRED_FLAG_NAMES } from '@warren/model'
import { open } from '@warren/testkit/clients'
import { freePort, LocalNode, queueFacts, until } from '@warren/testkit/nodes'
import {
  FIRST_RELEASE,
  FIXTURE_FILES,
  FIXTURE_NODES,
  FIXTURES,
  KEPT_ASIDE,
  KEPT_MESSAGES,
  PERSISTENT,
  STORED_QUEUES,
  type StoredQueue,
  textOf,
  unpackFolder,
} from '@warren/testkit/stored-data'
import type { GetMessage } from 'amqplib'
import { afterEach, expect, test } from 'vitest'
import {
  expectChanges,
  expectCounts,
  expectDefinitions,
  expectMessages,
  expectSavedMessages,
  expectWaitingMessages,
  startAll,
  startFixture,
  unpackFixture,
} from './fixture-checks.ts'

for (const fixture of FIXTURES) {
  test(`the cluster of ${fixture.name} opens whole`, async () => {
    const directory = unpackFixture(fixture)
    const raftLog = readFileSync(join(directory, 'rabbit2@localhost/raft/raft.log'))
    expect(raftLog.includes('deleted'), 'the Raft log is not compacted, so it names a deleted user').toBe(true)
    const cluster = await startFixture(directory, FIXTURE_NODES, FIXTURE_FILES.manifest)

    if (fixture.founder !== undefined) {
      expect(cluster.manifest.disabledFlags).not.toEqual([])
      await expectDefinitions(cluster)
      await expectCounts(cluster)
      // A crash between their delivery and the removal of their files may repeat the waiting publishes.
      await expect.poll(() => globSync('*/waiting-publishes/*', { cwd: directory })).toEqual([])
      // The next start replays a log that both versions have written.
      await Promise.all(cluster.nodes.map((each) => each.kill()))
      await startAll(cluster.nodes)
    }

    const flags = await cluster.api('GET', ['feature-flags'])
    const enabled = flags.filter(({ state }) => state === 'enabled').map(({ name }) => name)
    expect(enabled).toEqual(expect.arrayContaining([...REQUIRED_FLAG_NAMES]))
    await expectDefinitions(cluster)
    await expectChanges(cluster, fixture)
    await expectMessages(cluster)
    await Promise.all([expectWaitingMessages(cluster), expectSavedMessages(cluster)])
  })

  if (fixture.founder !== undefined || fixture.release === FIRST_RELEASE) continue // The first release has no backups.

  test(`the backup of ${fixture.name} is restored whole`, async () => {
    const directory = unpackFixture(fixture)
    rmSync(join(directory, 'rabbit1@localhost'), { recursive: true })
    const cluster = await startFixture(directory, 1, FIXTURE_FILES.backupManifest)
    await cluster.node.mustCtl('restore', join(directory, FIXTURE_FILES.backup))

    await expectDefinitions(cluster)
    await expectMessages(cluster)
    await expectWaitingMessages(cluster)
  })
}

/** Single nodes from before the first release, by the commit that wrote them. Their message log has format 1. */
const STORED = ['babc4b5']

let folder = ''
let node: LocalNode | undefined
afterEach(async () => {
  await node?.kill()
  node = undefined
  if (folder !== '') rmSync(folder, { recursive: true, force: true })
})

async function openStored(commit: string): Promise<LocalNode> {
  folder = mkdtempSync(join(tmpdir(), 'warren-stored-'))
  const cookieFile = join(folder, 'cookie')
  writeFileSync(cookieFile, 'TESTCOOKIE', { mode: 0o600 })
  const dataFolder = join(folder, 'data')
  unpackFolder(
    readFileSync(resolve(import.meta.dirname, `../../packages/testkit/src/stored-data/${commit}.data`)),
    dataFolder,
  )
  node = new LocalNode({
    name: 'rabbit1@localhost',
    folder: dataFolder,
    cookieFile,
    amqpPort: await freePort(),
    clusterPort: await freePort(),
  })
  node.start()
  await node.ready()
  return node
}

/** All that is ready, in order; it stays in the queue. */
async function messagesOf(at: LocalNode, queue: Pick<StoredQueue, 'vhost' | 'name'>): Promise<readonly GetMessage[]> {
  const connection = await open(`${at.uri}/${encodeURIComponent(queue.vhost)}`)
  const channel = await connection.createChannel()
  const messages: GetMessage[] = []
  for (let message = await channel.get(queue.name); message !== false; message = await channel.get(queue.name)) {
    messages.push(message)
  }
  await connection.close()
  return messages
}

/** What these commands print, sorted, without what every vhost has. */
const DEFINITIONS: readonly (readonly [command: string, lines: string])[] = [
  ['list_vhosts', '/, größe/中文'],
  ['list_users', 'alice [management], guest [administrator]'],
  ['list_permissions', 'alice ^alice\\.  .*, guest .* .* .*'],
  ['list_topic_permissions', 'alice amq.topic ^a ^b'],
  [
    'list_policies',
    '/ ha-all ^ha\\. all {"ha-mode":"all","ha-sync-mode":"automatic"} 0, / limits ^limited all {"max-length":10} 3',
  ],
  ['list_operator_policies', '/ cap .* all {"max-length":1000000} 0'],
  [
    'list_exchanges name type durable arguments',
    'other headers true [{"alternate-exchange","to-several"}], to-several fanout true []',
  ],
  [
    'list_bindings source_name destination_name destination_kind routing_key arguments',
    'other to-several exchange größe [{"x-match","any"},{"a",1}], to-several shared.none queue  [], ' +
      'to-several shared.tail queue  [], to-several shared.whole queue  []',
  ],
  ['list_bindings -p größe/中文 source_name destination_name routing_key', 'события очередь 📬 *.größe.#'],
  [
    'list_queues name durable arguments policy',
    'emptied true [] , ha.orders true [] ha-all, large true [{"x-max-length",1000},{"x-message-ttl",31536000000}] , ' +
      'plain true [] , shared.none true [] , shared.tail true [] , shared.whole true [] ',
  ],
]

async function definitionsOf(at: LocalNode): Promise<readonly (readonly [string, string])[]> {
  const printed: (readonly [string, string])[] = []
  for (const [command] of DEFINITIONS) {
    const text = await at.mustCtl('-s', ...command.split(' '))
    const lines = text.split('\n').filter((line) => line !== '' && !/^(?:\t|amq\.)/.test(line))
    printed.push([command, lines.sort().join(', ').replaceAll('\t', ' ')])
  }
  return printed
}

test.each(STORED)('a data directory of %s opens whole', async (commit) => {
  const opened = await openStored(commit)
  expect(await definitionsOf(opened)).toEqual(DEFINITIONS)
  for (const queue of STORED_QUEUES) {
    const messages = await messagesOf(opened, queue)
    const read = messages.map(({ fields, content }) => [fields.exchange, fields.routingKey, content.toString()])
    expect(read).toEqual(
      queue.messages.map((message) => [message.exchange, message.routingKey, message.body.toString()]),
    )
    for (const [i, { properties }] of queue.messages.entries())
      expect(messages[i]?.properties).toMatchObject(properties)
  }
  // And once more, as this version has written it.
  await opened.kill()
  opened.start()
  await opened.ready()
  for (const queue of STORED_QUEUES) {
    expect((await messagesOf(opened, queue)).map(({ content }) => content.toString())).toEqual(
      queue.messages.map(({ body }) => body.toString()),
    )
  }
})

test.each(STORED)('what %s kept aside of a lost history goes into its queue', async (commit) => {
  const opened = await openStored(commit)
  const connection = await open(opened.uri)
  await (await connection.createChannel()).assertQueue(KEPT_ASIDE)
  await connection.close()
  await until('it has been published', async () => {
    return (await queueFacts(opened, KEPT_ASIDE, 'messages'))?.messages === KEPT_MESSAGES
  })
  const messages = await messagesOf(opened, { vhost: '/', name: KEPT_ASIDE })
  expect(messages.map(({ content }) => content.toString())).toEqual(
    Array.from({ length: KEPT_MESSAGES }, (_, i) => textOf(KEPT_ASIDE, i).toString()),
  )
  for (const { properties } of messages) expect(properties).toMatchObject(PERSISTENT)
})

test('a data directory that 2bea9aa6 left with an undecodable Raft entry opens with everything else', async () => {
  const opened = await openStored('2bea9aa6-malformed')
  expect(readFileSync(opened.logFile, 'utf8')).toContain('the committed entry cannot be decoded')
  await opened.mustCtl('add_vhost', 'later')
  await opened.kill()
  opened.start()
  await opened.ready()
  expect(await opened.mustCtl('-s', 'list_vhosts')).toContain('later')
  expect(await opened.mustCtl('-s', 'list_users')).toContain('alice')
  expect(await opened.mustCtl('-s', 'list_policies')).toBe('/\tlimits\t^orders\tall\t{"max-length":10}\t0\n')
  const messages = await messagesOf(opened, { vhost: '/', name: 'orders' })
  expect(messages.map(({ content }) => content.toString())).toEqual(['one', 'two', 'three'])
})
