// Another cookie for a cluster that runs: nobody is cut off, and the old one opens nothing any more.
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { clusterStatus, LocalNode, localNodes, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

let folder = ''
let nodes: readonly LocalNode[] = []

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
  // Each has a file of its own, as on three machines.
  nodes = (await localNodes(3, folder)).map(({ options }, at) => {
    const cookieFile = join(folder, `cookie-${at}`)
    writeFileSync(cookieFile, 'OLDCOOKIE', { mode: 0o400 })
    return new LocalNode({ ...options, cookieFile })
  })
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  for (const node of nodes.slice(1)) await node.join(nodes[0] as LocalNode) // There are three.
})
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.kill()))
  rmSync(folder, { recursive: true, force: true })
})

const [first, second, third] = [0, 1, 2].map((at) => () => nodes[at] as LocalNode) as [
  () => LocalNode,
  () => LocalNode,
  () => LocalNode,
]

test('all nodes turn to it, and clients notice nothing', async () => {
  const connection = await open(third().uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('kept')
  await second().mustCtl('rotate_cookie')
  channel.sendToQueue('kept', Buffer.from('x'))
  await channel.waitForConfirms()
  const cookies = nodes.map(({ options }) => readFileSync(options.cookieFile, 'utf8'))
  expect(new Set(cookies).size).toBe(1)
  expect(cookies[0]).toMatch(/^[A-Z]{20}$/)
  expect(statSync(first().options.cookieFile).mode & 0o777).toBe(0o400)
  await connection.close()
  expect((await clusterStatus(first())).running).toHaveLength(3)
})

test('the old one opens nothing, and a node that is started again comes back with the new one', async () => {
  const old = join(folder, 'old')
  writeFileSync(old, 'OLDCOOKIE', { mode: 0o400 })
  const refused = await new LocalNode({ ...first().options, cookieFile: old }).ctl('status')
  expect(refused.stderr).toContain('ookie')
  expect(refused.exitCode).not.toBe(0)
  await third().kill()
  await until('it is seen gone', async () => (await clusterStatus(first())).running.length === 2)
  const away = await first().ctl('rotate_cookie')
  expect(away.stderr).toContain(`${third().name} would not receive the new cookie`)
  third().start()
  await third().ready()
  await until('all three run', async () => (await clusterStatus(first())).running.length === 3)
  await first().mustCtl('rotate_cookie')
  expect((await clusterStatus(third())).running).toHaveLength(3)
})
