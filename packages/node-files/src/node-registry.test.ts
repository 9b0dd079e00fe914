import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chown, mkdtemp, readFile, rm, stat, symlink, utimes, writeFile } from 'node:fs/promises'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { until } from '@warren/testkit/nodes'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { findNode } from '../../rpc/src/client/find-node.ts'
import { findRegisteredNode, listRegisteredNodes, type RegisteredNode, registryDirectory } from './node-registry.ts'
import { startOf } from './process-life.ts'
import { type Registration, registerNode } from './registration.ts'

// As for a user that has a number and no name, which is how containers are often run.
vi.mock('node:os', async (original) => ({
  ...(await original<typeof import('node:os')>()),
  userInfo: () => {
    throw new Error('uv_os_get_passwd returned ENOENT')
  },
}))

const NO_SUCH_PID = 2 ** 22 + 1 // Beyond the largest that Linux gives out.
let parent = ''
let directory = ''
let open: Registration[]
let missing: string[]

beforeEach(async () => {
  expect(userInfo, 'the mock of node:os').toThrow()
  parent = await mkdtemp(join(tmpdir(), 'warren-registry-test-'))
  directory = join(parent, 'nodes')
  open = []
  missing = []
})
afterEach(async () => {
  vi.useRealTimers()
  vi.unstubAllEnvs()
  for (const registration of open) await registration.close()
  await rm(parent, { recursive: true })
})

const hare = {
  name: 'rabbit@hare',
  pid: process.pid,
  host: '127.0.0.1',
  clusterPort: 41_234,
  cookieFile: '/etc/warren/cookie',
}

/** Resolves to the process that has the name, when that is another one. */
async function register(node: RegisteredNode): Promise<number | undefined> {
  const registered = await registerNode({ node, directory, onMissing: (reason) => missing.push(reason) })
  if (!registered.ok) return registered.error.pid
  open.push(registered.value)
  return undefined
}

test('a registered node is found by name until it is taken out', async () => {
  await register(hare)
  expect(await findRegisteredNode('rabbit@hare', directory)).toEqual(hare)
  expect(await listRegisteredNodes(directory)).toEqual([hare])
  expect(await findNode('rabbit@hare', directory)).toEqual({
    ok: true,
    value: {
      name: 'rabbit@hare',
      host: '127.0.0.1',
      port: 41_234,
      tlsHost: 'hare',
      expectedName: 'rabbit@hare',
      source: 'registry',
      cookieFile: '/etc/warren/cookie',
    },
  })
  await open[0]?.close()
  expect(await findRegisteredNode('rabbit@hare', directory)).toBeUndefined()
})

test('each user has a directory of its own', () => {
  expect(registryDirectory()).toBe(join(tmpdir(), `warren-${process.getuid?.()}`))
})

test('a node whose process is gone is not found, and port 25672 of its host is assumed', async () => {
  await register({ ...hare, pid: NO_SUCH_PID })
  expect(await findNode('rabbit@hare', directory)).toMatchObject({
    ok: true,
    value: { host: 'hare', port: 25_672, source: 'default' },
  })
})

test('a second node of a running name is refused, and told who has it', async () => {
  const parentProcess = { ...hare, pid: process.ppid }
  await register({ ...parentProcess, started: await startOf(process.ppid) })
  expect(await register(hare)).toBe(process.ppid)
  expect(await register({ ...hare, name: 'rabbit2@hare' })).toBeUndefined()
  expect(await findRegisteredNode(hare.name, directory)).toMatchObject(parentProcess)
})

test('of many that want a name at once, one gets it', async () => {
  await register({ ...hare, pid: NO_SUCH_PID })
  const pids = [process.pid, process.ppid]
  const started = await Promise.all(pids.map(startOf))
  const takers = await Promise.all(pids.map((pid, index) => register({ ...hare, pid, started: started[index] })))
  expect(takers.filter((taker) => taker === undefined)).toHaveLength(1)
})

test('a name is free when its process id belongs to another process by now', async () => {
  await register({ ...hare, pid: process.ppid, started: 'an-earlier-boot/17' })
  expect(await listRegisteredNodes(directory)).toEqual([])
  expect(await register(hare)).toBeUndefined()
  // An older node has not written when it began. Nobody listens at its port.
  await open.pop()?.close()
  await register({ ...hare, pid: process.ppid, clusterPort: 1 })
  expect(await register(hare)).toBeUndefined()
})

test.runIf(process.platform === 'linux')(
  'a name is free when its node has ended, and nobody has taken notice',
  async () => {
    // The shell never asks after what it has started.
    const shell = spawn('bash', ['-c', 'sleep 30 & echo $!; exec sleep 30'])
    const [line] = (await once(shell.stdout, 'data')) as [Buffer]
    const pid = Number(line)
    await register({ ...hare, pid, started: await startOf(pid) })
    await expect.poll(() => readFile(`/proc/${shell.pid}/comm`, 'utf8')).toBe('sleep\n')
    process.kill(pid, 'SIGKILL')
    await expect.poll(() => startOf(pid)).toMatch(/ended$/)
    expect(await register(hare)).toBeUndefined()
    shell.kill('SIGKILL')
  },
)

test('a name that was lost for a while and taken by another node is told', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  await register(hare)
  await rm(directory, { recursive: true })
  await register({ ...hare, pid: process.ppid, started: await startOf(process.ppid) })
  vi.advanceTimersByTime(5000)
  // Unlike `expect.poll`, `until` does not advance the fake timers to the next check.
  await until('the conflict is reported', () => missing.length > 0)
  expect(missing).toEqual([`another node has registered the same name: process ${process.ppid}`])
})

test('an old process does not take out the entry of its successor', async () => {
  await register({ ...hare, pid: NO_SUCH_PID })
  await register(hare)
  await open[0]?.close()
  expect(await findRegisteredNode(hare.name, directory)).toEqual(hare)
})

test('an entry that was cleared away is written again, and an old one is kept young', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  await register(hare)
  await rm(directory, { recursive: true })
  vi.advanceTimersByTime(5000)
  await until('the entry is back', async () => (await findRegisteredNode(hare.name, directory)) !== undefined)
  expect(await findRegisteredNode(hare.name, directory)).toEqual(hare)

  const file = join(directory, 'rabbit%40hare.json')
  await utimes(file, 1, 1)
  await until('the entry is young', async () => {
    const isYoung = Date.now() - (await stat(file)).mtimeMs < 60_000
    // A check is skipped while the previous one is still removing its temporary file.
    if (!isYoung) vi.advanceTimersToNextTimer()
    return isYoung
  })
  expect(missing).toEqual([])
})

test('closing waits for a check in progress, which could otherwise write the entry again', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  await register(hare)
  await rm(directory, { recursive: true })
  await register({ ...hare, pid: process.ppid, started: await startOf(process.ppid) })
  vi.advanceTimersByTime(5000)
  await open.shift()?.close()
  expect(missing, 'the check has ended').toEqual([expect.stringContaining('another node has registered')])
})

test('a directory that is a link to elsewhere is neither read nor written', async () => {
  await symlink(parent, directory)
  expect(await register(hare)).toBeUndefined()
  expect(missing).toEqual([expect.stringContaining('does not belong')])
  expect(await listRegisteredNodes(directory)).toEqual([])
})

test('the cookie and the TLS files of a node of this machine are found with it, also when its port is named', async () => {
  const { cookieFile } = hare
  const tls = { caCertFile: '/ca.pem', certFile: '/node.pem', keyFile: '/key.pem', checksHost: true }
  await register({ ...hare, tls })
  expect(await findNode('rabbit@hare', directory)).toMatchObject({ value: { tls, tlsHost: 'hare' } })
  expect(await findNode('rabbit@hare:41234', directory)).toMatchObject({
    value: { cookieFile, tls, source: 'explicit' },
  })
  const elsewhere = await findNode('rabbit@hare:5000', directory)
  expect(elsewhere).toEqual({
    ok: true,
    value: {
      name: 'rabbit@hare',
      host: 'hare',
      port: 5000,
      tlsHost: 'hare',
      expectedName: 'rabbit@',
      source: 'explicit',
    },
  })
})

test('a damaged entry is ignored', async () => {
  await register(hare)
  await writeFile(join(directory, 'rabbit%40lynx.json'), '{"name":"rabbit@lynx","pid"')
  expect(await listRegisteredNodes(directory)).toEqual([hare])
})

test.each([
  ['rabbit@hare:5000', { name: 'rabbit@hare', host: 'hare', port: 5000, source: 'explicit' }],
  ['rabbit@10.0.0.7:5000', { name: 'rabbit@10.0.0.7', host: '10.0.0.7', port: 5000, source: 'explicit' }],
  ['rabbit@[::1]:5000', { name: 'rabbit@[::1]', host: '::1', port: 5000, source: 'explicit' }],
])('%s says itself where it is', async (name, location) => {
  expect(await findNode(name, directory)).toEqual({
    ok: true,
    value: { ...location, tlsHost: location.host, expectedName: 'rabbit@' },
  })
})

test.each(['', 'rabbit', '@hare', 'rabbit@', 'rabbit@hare:0', 'rabbit@hare:99999'])(
  '%s is no node name',
  async (name) => {
    expect(await findNode(name, directory)).toMatchObject({ ok: false, error: { kind: 'badName' } })
  },
)

test.runIf(process.getuid() === 0)(
  "root reads another user's registry only if WARREN_REGISTRY_DIR names it",
  async () => {
    const node = { name: 'rabbit@service', pid: process.pid, host: '127.0.0.1', clusterPort: 1 }
    const registration = await registerNode({ node, directory, onMissing: (reason) => missing.push(reason) })
    open.push(registration.value)
    await chown(directory, 999, 999)
    expect(await listRegisteredNodes(directory)).toEqual([])

    vi.stubEnv('WARREN_REGISTRY_DIR', directory)
    expect(await listRegisteredNodes()).toMatchObject([node])
    expect(await findRegisteredNode(node.name)).toMatchObject(node)
  },
)
