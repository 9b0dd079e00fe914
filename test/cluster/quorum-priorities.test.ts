// The order and the size of quorum queues through an upgrade, a restart, a failover, an export and a backup.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { LocalNode, localNodes, nodeNumber, queueFacts } from '@warren/testkit/nodes'
import { extractRelease, FIRST_RELEASE, hasReleasedCommit } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

const WAIT_MS = 90_000
const QUORUM = { 'x-queue-type': 'quorum' }
/** A body begins with its priority, if it has one. */
const PUBLISHED = ['0', 'none', '5', '9', '2', '200']
const TWO = '5 9 0 200 none 2'
const STRICT = '200 9 5 none 2 0'

async function fill(node: LocalNode, queue: string): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(queue, { durable: true, arguments: QUORUM })
  for (const body of PUBLISHED)
    channel.sendToQueue(queue, Buffer.from(body), body === 'none' ? {} : { priority: Number(body) })
  await channel.waitForConfirms()
  await connection.close()
}

async function take(node: LocalNode, queue: string): Promise<string> {
  await expect.poll(async () => (await queueFacts(node, queue, 'messages'))?.messages, { timeout: WAIT_MS }).toBe(6)
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  const bodies: string[] = []
  await channel.consume(queue, (message) => bodies.push(String(message?.content)), { noAck: true })
  await expect.poll(() => bodies.length, { timeout: WAIT_MS }).toBe(PUBLISHED.length)
  await connection.close()
  return bodies.join(' ')
}

test('existing quorum queues keep their order, and new ones have strict priorities', {
  timeout: 300_000,
}, async (context) => {
  context.skip(
    !hasReleasedCommit(),
    `this clone lacks the released commit ${FIRST_RELEASE.commit}: run git fetch --unshallow`,
  )
  const folder = mkdtempSync(join(tmpdir(), 'warren-priorities-'))
  const file = (name: string): string => join(folder, name)
  writeFileSync(file('cookie'), 'TESTCOOKIE', { mode: 0o600 })
  writeFileSync(file('sized.conf'), 'quorum_queue.initial_cluster_size = 2\n')
  const nodes = await localNodes(3, folder)
  const [one, three] = [nodeNumber(nodes, 1), nodeNumber(nodes, 3)]
  const released = new LocalNode({ ...one.options, programs: extractRelease() })
  const two = new LocalNode({ ...nodeNumber(nodes, 2).options, flags: ['--config', file('sized.conf')] })
  onTestFinished(async () => {
    await Promise.all([released, one, two, three].map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  })
  const start = async (...started: LocalNode[]): Promise<void> => {
    for (const node of started) node.start()
    await Promise.all(started.map((node) => node.ready(WAIT_MS)))
  }
  const orders = async (node: LocalNode) => [await take(node, 'old'), await take(node, 'new')]
  const fillBoth = (node: LocalNode) => Promise.all([fill(node, 'old'), fill(node, 'new')])
  const deleteBoth = async (): Promise<void> => {
    for (const queue of ['old', 'new']) await two.mustCtl('delete_queue', queue)
  }

  await start(released)
  await fill(released, 'old')
  await take(released, 'old')
  await released.mustCtl('export_definitions', file('released.json'))

  await released.kill()
  await start(one, two, three)
  for (const node of [two, three]) {
    await node.join(one)
    await one.mustCtl('add_member', 'old', node.name)
  }
  await fillBoth(one)
  await two.mustCtl('export_definitions', file('current.json'))
  await two.mustCtl('backup', file('backup'))

  await Promise.all([one, two, three].map((node) => node.kill()))
  await start(one, two, three)
  expect(await orders(three), 'after a restart').toEqual([TWO, STRICT])

  await fillBoth(three)
  const leaders = await Promise.all(
    ['old', 'new'].map(async (queue) => (await queueFacts(one, queue, 'leader'))?.leader),
  )
  for (const leader of [one, two, three].filter(({ name }) => leaders.includes(name))) {
    await leader.kill()
    await start(leader)
  }
  expect(await orders(three), 'after a failover').toEqual([TWO, STRICT])

  await deleteBoth()
  await two.mustCtl('restore', file('backup'))
  expect(await orders(three), 'after a restore').toEqual([TWO, STRICT])

  // The import reaches the node with the configured size, and clients still declare the queues without one.
  await deleteBoth()
  await two.mustCtl('import_definitions', file('current.json'))
  await fillBoth(three)
  expect(await orders(three), 'after an import').toEqual([TWO, STRICT])
  expect((await queueFacts(one, 'new', 'members'))?.members).toHaveLength(2)

  const { queues } = JSON.parse(readFileSync(file('released.json'), 'utf8'))
  for (const [document, priorities] of [
    [JSON.parse(readFileSync(file('released.json'), 'utf8')), 2],
    [{ rabbit_version: '4.2.5', queues }, 2],
    [{ rabbit_version: '4.3.0', queues }, 32],
    [{ queues }, 32],
  ]) {
    await two.mustCtl('delete_queue', 'old')
    writeFileSync(file('other.json'), JSON.stringify(document))
    await two.mustCtl('import_definitions', file('other.json'))
    expect(await queueFacts(two, 'old', 'quorum_priorities')).toMatchObject({ quorum_priorities: priorities })
  }
})
