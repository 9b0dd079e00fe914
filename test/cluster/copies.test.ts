// Copies of the data directories of a running cluster, with the commands of the manual's recovery page. Real processes.
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { readMarkdown } from '@warren/testkit/markdown'
import { clusterStatus, freePort, freePortRange, LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const PAGE = readFileSync(join(import.meta.dirname, '../../packages/docs/recovery.md'), 'utf8')
const STEPS = readMarkdown(PAGE).blocks.filter(({ remark }) => remark.startsWith('on stage-'))
const TYPES = ['classic', 'quorum', 'stream']

const idOf = (node) => JSON.parse(readFileSync(join(node.options.folder, 'node.json'), 'utf8')).id
const countsOn = async (node) =>
  Object.fromEntries(
    (await node.list('list_queues', ['name', 'messages'])).rows.map(({ name, messages }) => [name, messages]),
  )

async function copyOf({ options }, name) {
  const folder = join(options.folder, '..', name)
  cpSync(options.folder, folder, { recursive: true, filter: (path) => !path.includes('node.pid') })
  const ports = { amqpPort: await freePort(), clusterPort: await freePortRange(options.nodesPerMachine) }
  const copy = new LocalNode({ ...options, ...ports, name, folder, cookieFile: join(folder, '.erlang.cookie') })
  cpSync(options.cookieFile, copy.options.cookieFile)
  onTestFinished(() => copy.kill())
  return copy
}

async function publish(node, queue, type = 'classic') {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(queue, { arguments: { 'x-queue-type': type } })
  channel.sendToQueue(queue, Buffer.from('x'), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
}

test('DETACH-1, DETACH-3: copies are refused until they are detached, and then form a separate cluster', {
  timeout: 300_000,
}, async () => {
  const production = await startCluster(3, { joined: true })
  onTestFinished(() => production.close())
  const [first, , third] = production.nodes
  for (const [at, type] of TYPES.entries()) await publish(production.nodes[at], type, type)
  const shovel = { 'src-uri': first.uri, 'src-queue': 'inbox', 'dest-uri': 'amqp://', 'dest-queue': 'classic' }
  await first.mustCtl('set_parameter', 'shovel', 'import', JSON.stringify(shovel))

  const staging = []
  for (const node of production.nodes) node.signal('SIGSTOP')
  for (const [at, node] of production.nodes.entries()) staging.push(await copyOf(node, `stage${at + 1}@localhost`))
  for (const node of production.nodes) node.signal('SIGCONT')
  await until(
    'the shovel is deleted',
    async () => (await first.control('clear_parameter', ['shovel', 'import'])) !== undefined,
  )

  const early = staging[2]
  await early.mustCtl('rename_cluster_node', third.name, early.name, '--data-dir', early.options.folder)
  for (const reason of ['refused this node as a copy', 'an earlier start was refused']) {
    early.start()
    expect(await early.exited()).toBe(69)
    expect(early.logTail(30)).toContain(reason)
  }
  const addresses = new RegExp(`duplicate_node.*${third.options.clusterPort}.*${early.options.clusterPort}`)
  expect(await first.mustCtl('list_findings')).toMatch(addresses)
  await publish(first, 'inbox')

  const type = async (node, { lines }) => {
    const text = lines
      .join('\n')
      .replaceAll('\\\n', '')
      .replaceAll('/var/lib/warren', node.options.folder)
      .replaceAll('/root/staging.cookie', staging[0].options.cookieFile)
      .replace(/rabbit@node-(\d)/g, (_, number) => production.node(number).name)
      .replace(
        /rabbit@stage-(\d)/g,
        (_, number) => `stage${number}@localhost:${staging[number - 1].options.clusterPort}`,
      )
    for (const line of text.split('\n')) await node.mustCtl(...line.trim().split(/ +/).slice(1))
  }
  const [detachFirst, detachOther, check, resume] = STEPS
  for (const node of staging) await type(node, node === staging[0] ? detachFirst : detachOther)
  for (const node of staging) node.start()
  await Promise.all(staging.map((node) => node.ready()))
  await type(staging[0], check)

  const patience = { timeout: 60_000, interval: 250 }
  for (const nodes of [production.nodes, staging])
    await expect.poll(async () => (await clusterStatus(nodes[0])).disc, patience).toEqual(nodes.map(({ name }) => name))
  expect(new Set([...production.nodes, ...staging].map(idOf)).size, 'distinct ids').toBe(6)
  await expect.poll(() => countsOn(staging[0]), patience).toMatchObject({ classic: 1, quorum: 1, stream: 1 })
  await staging[0].mustCtl('purge_queue', 'quorum')
  await staging[0].stop()
  staging[0].start()
  await staging[0].ready()
  expect(await countsOn(first)).toMatchObject({ inbox: 1, quorum: 1 })

  await type(staging[0], resume)
  await expect.poll(() => countsOn(staging[0]), patience).toMatchObject({ classic: 2, quorum: 0 })
})

test('DUPLICATE-2: the copy of a frozen node group waits, and can then run alone', { timeout: 300_000 }, async () => {
  const production = await startCluster(1, { joined: true })
  onTestFinished(() => production.close())
  const { options } = production.node(1)
  const ports = { amqpPort: await freePort(), clusterPort: await freePortRange(2), nodesPerMachine: 2 }
  const group = new LocalNode({ ...options, ...ports, name: 'group@localhost', folder: `${options.folder}.group` })
  onTestFinished(() => group.kill())
  group.start()
  await group.ready()
  await group.join(production.node(1))
  for (const queue of 'abcd') await publish(group, queue)
  await publish(group, 'quorum', 'quorum')

  group.signal('SIGSTOP')
  const copy = await copyOf(group, 'drill@localhost')
  try {
    await copy.mustCtl('rename_cluster_node', group.name, copy.name, '--data-dir', copy.options.folder)
    copy.start()
    await until('the copy waits', async () => copy.logTail(100).includes('may still be running'), 60_000)
  } finally {
    group.signal('SIGCONT')
  }
  expect(await copy.exited()).toBe(69)

  await copy.mustCtl('detach_copy', '--data-dir', copy.options.folder, '--alone', group.name, copy.name)
  copy.start()
  await copy.ready()
  for (const node of [copy, group])
    await expect
      .poll(() => countsOn(node), { timeout: 60_000, interval: 250 })
      .toEqual({ a: 1, b: 1, c: 1, d: 1, quorum: 1 })
})
