// The steps of "Rotating the CA" in tls.md, on two machines that keep running. The first is a node group.
import { X509Certificate } from 'node:crypto'
import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { open } from '@warren/testkit/clients'
import { freePort, freePortRange, LocalNode, until } from '@warren/testkit/nodes'
import { afterAll, expect, test } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
const [oldCa, newCa] = [new Authority('old CA'), new Authority('new CA')]
const nodes: LocalNode[] = []
const WAIT_MS = 60_000

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.stop()))
  for (const each of [folder, oldCa.folder, newCa.folder]) rmSync(each, { recursive: true, force: true })
})

async function startMachine(host: string, nodesPerMachine: number): Promise<LocalNode> {
  const [caCertFile, certFile, keyFile] = ['ca', 'cert', 'key'].map((part) => join(folder, `${host}-${part}.pem`))
  const name = `${host}${process.pid}@localhost`
  const node = new LocalNode({
    name,
    folder: join(folder, name),
    cookieFile: join(folder, 'cookie'),
    amqpPort: await freePort(),
    clusterPort: await freePortRange(nodesPerMachine),
    nodesPerMachine,
    tls: { caCertFile, certFile, keyFile, checksHost: true },
  })
  copyFileSync(oldCa.file('ca'), caCertFile)
  installCertificate(node, oldCa)
  nodes.push(node)
  node.start()
  await node.ready()
  return node
}

function installCertificate({ options: { tls } }: LocalNode, authority: Authority): void {
  authority.issue('node')
  copyFileSync(authority.file('node'), tls.certFile)
  copyFileSync(authority.file('node-key'), tls.keyFile)
}

const countLines = (node: LocalNode, text: string): number => readFileSync(node.logFile, 'utf8').split(text).length - 1

/** Changes the files of each machine, and waits until all of its processes have logged that they use them. */
async function step(change: (node: LocalNode) => void): Promise<void> {
  const reloads = (node: LocalNode): number => countLines(node, 'new certificate in use')
  const expected = nodes.map((node) => reloads(node) + node.options.nodesPerMachine)
  for (const node of nodes) change(node)
  await until('every process has reloaded', () => nodes.every((node, at) => reloads(node) >= expected[at]), WAIT_MS)
}

/** Whether each process accepts a ctl that trusts both CAs, and has a certificate from `authority`. */
function acceptsCtlOf(authority: Authority): Promise<boolean[]> {
  const caCertFile = join(folder, 'both.pem')
  writeFileSync(caCertFile, [oldCa, newCa].map((each) => readFileSync(each.file('ca'))).join(''))
  const tls = { caCertFile, certFile: authority.file('node'), keyFile: authority.file('node-key'), checksHost: true }
  const processes = nodes.flatMap(({ options }) =>
    Array.from({ length: options.nodesPerMachine }, (_, at) => ({ ...options, clusterPort: options.clusterPort + at })),
  )
  return Promise.all(
    processes.map(async (each) => (await new LocalNode({ ...each, tls }).control('status', [], WAIT_MS)) !== undefined),
  )
}

test('a cluster changes its CA without a restart, and without closing a lane', { timeout: 300_000 }, async () => {
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const [group, single] = [await startMachine('group', 2), await startMachine('single', 1)]
  await single.join(group)
  const connection = await open(single.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('rotated', { arguments: { 'x-queue-type': 'quorum' } })
  const publish = async (body: string): Promise<void> => {
    channel.sendToQueue('rotated', Buffer.from(body), { persistent: true })
    await channel.waitForConfirms()
  }
  await publish('before')
  const lanesOpened = countLines(group, 'data lane is up')

  await step(({ options }) => appendFileSync(options.tls.caCertFile, readFileSync(newCa.file('ca'))))
  await publish('both CAs')
  await step((node) => installCertificate(node, newCa))
  await publish('new certificates')
  expect(await acceptsCtlOf(oldCa), 'the old CA is still trusted').toEqual([true, true, true])
  await step(({ options }) => copyFileSync(newCa.file('ca'), options.tls.caCertFile))
  await publish('new CA')

  expect(await acceptsCtlOf(oldCa)).toEqual([false, false, false])
  expect(await acceptsCtlOf(newCa)).toEqual([true, true, true])
  expect(countLines(group, 'data lane is up'), 'no lane was opened again').toBe(lanesOpened)
  // The new CA is the oldest certificate of the chain, so it expires first.
  const { validToDate } = new X509Certificate(readFileSync(newCa.file('ca')))
  expect(await single.mustCtl('certificates')).toContain(`${validToDate.toISOString()} (CN=new CA)`)
  await connection.close()

  // The restarted node has only the new files, so the group's processes must use theirs in both directions.
  await single.stop()
  single.start()
  await single.ready()
  const again = await open(single.uri)
  const confirming = await again.createConfirmChannel()
  confirming.sendToQueue('rotated', Buffer.from('after a restart'), { persistent: true })
  await confirming.waitForConfirms()
  expect((await confirming.checkQueue('rotated')).messageCount).toBe(5)
  await again.close()
})
