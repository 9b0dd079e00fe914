import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MetadataService, type PartitionEvent, type Peer } from '@warren/cluster'
import {
  type Disk,
  fail,
  type Incarnation,
  type Lineage,
  type NodeId,
  type NodeName,
  ok,
  SILENT_LOG,
  type UserName,
} from '@warren/kernel'
import { PeerEndpoint } from '@warren/rpc'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { loadConfig } from '../../../config/src/load-config.ts'
import { ControlCommands } from '../../../control/src/control-commands.ts'
import { NodeDisk } from '../../../platform/src/disk/node-disk.ts'
import { LogControl } from '../../../platform/src/logging/logging.ts'
import { LoopMonitor } from '../../../platform/src/resources/loop-monitor.ts'
import { readIdentity, writeIdentity } from '../lifecycle/identity-file.ts'
import { newIdentity } from '../membership/identity.ts'
import { RunningSettings } from '../operator/running-settings.ts'
import { NodeRuntime } from './node-runtime.ts'

const NAME = 'rabbit@localhost' as NodeName
const OTHER: Peer = { id: 'b' as NodeId, name: 'rabbit@b' as NodeName, host: '127.0.0.1', clusterPort: 9 }
let directory: string
let endpoint: PeerEndpoint
let runtime: NodeRuntime
/** States of the application whenever its Raft log was removed or everything wiped. */
let removals: string[]
let ends: number[]
/** The next replacements of `node.json` that fail. */
let failures: number
let isWipeCut: boolean

async function open(settings = '', contacts: readonly Peer[] = []): Promise<void> {
  const loaded = loadConfig({
    argv: ['--name', NAME, '--data-dir', directory, '--amqp-port', '0', '--cluster-port', '0', '--config', 'x'],
    environment: {},
    hostName: 'localhost',
    homeDirectory: directory,
    workingDirectory: directory,
    readFile: () => ok(settings),
  })
  if (!loaded.ok || loaded.value.kind !== 'config') throw new Error(JSON.stringify(loaded))
  const { config } = loaded.value
  const real = await NodeDisk.open(directory)
  const disk: Disk = Object.create(real, {
    replaceFile: {
      value: (name: string, ...parts: readonly Uint8Array[]) => {
        if (failures === 0) return real.replaceFile(name, ...parts)
        failures -= 1
        return Promise.reject(new Error('ENOSPC: no space left on device'))
      },
    },
    isWaitingForSpace: { get: () => real.isWaitingForSpace },
    subdirectory: { value: (name: string) => real.subdirectory(name) },
    listDirectories: { value: () => real.listDirectories() },
    readFile: { value: (name: string) => real.readFile(name) },
  }) as Disk
  const identity = (await readIdentity(real, NAME)) ?? newIdentity(NAME, 'disc', contacts) // As run-node.ts has it.
  await writeIdentity(real, identity)
  const cookie = Buffer.from('COOKIE')
  const controlHandler = { execute: () => Promise.reject(new Error('not asked')) }
  endpoint = await PeerEndpoint.open({ host: '127.0.0.1', port: 0, cookie, identity, controlHandler, log: SILENT_LOG })
  runtime = new NodeRuntime({
    certificates: new Map(),
    noteLogin: undefined,
    config,
    identity,
    disk,
    log: SILENT_LOG,
    environment: {},
    loopMonitor: new LoopMonitor(SILENT_LOG),
    otherListeners: [],
    settings: new RunningSettings(config, new LogControl()),
    cookie: { hash: '', invent: () => '', take: () => undefined },
    wipe: async () => {
      removals.push(runtime.appState)
      for (const name of (await readdir(directory)).sort()) {
        if (name === 'raft' && isWipeCut) throw new Error('a crash, or the disk')
        if (name !== 'node.json') await rm(join(directory, name), { recursive: true, force: true })
      }
    },
    forgetRaft: async () => {
      removals.push(runtime.appState)
      await rm(join(directory, 'raft'), { recursive: true, force: true })
    },
    joinPatienceMs: 0,
    onMembers: () => undefined,
    probePeer: async () => ({ kind: 'silent', reason: '', responds: false }),
    interNode: {
      processes: { guard: { duplicates: () => [] } },
      control: endpoint.control,
      data: endpoint.data,
      port: endpoint.port,
      advertisedHost: '127.0.0.1',
      identify: (self) => endpoint.setIdentity(self),
    },
    answerPeer: () => Promise.reject(new Error('not asked')),
    onEnd: (code) => ends.push(code),
  })
}

function execute(command: string, ...words: string[]): Promise<unknown> {
  const commands = new ControlCommands({ node: runtime, log: SILENT_LOG })
  return commands.execute({ command, arguments: words, options: {} }, () => undefined)
}

/** A join that gets no answer, and holds up what comes after it. */
async function joinInVain(): Promise<{ readonly joining: Promise<unknown>; readonly giveUp: () => void }> {
  const sockets: Socket[] = []
  const silent: Server = createServer((socket) => sockets.push(socket))
  const port = await new Promise<number>((found) => {
    silent.listen(0, '127.0.0.1', () => found((silent.address() as { port: number }).port))
  })
  const joining = execute('join_cluster', `other@localhost:${port}`)
  await vi.waitFor(() => expect(sockets).not.toHaveLength(0), 20_000)
  const giveUp = () => {
    for (const socket of sockets) socket.destroy()
    silent.close()
  }
  return { joining, giveUp }
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'runtime-'))
  removals = []
  ends = []
  failures = 0
  isWipeCut = false
})
afterEach(async () => {
  vi.restoreAllMocks()
  await runtime.stopApp()
  await endpoint.close()
  rmSync(directory, { recursive: true, force: true })
})

test('a start that fails for the disk leaves the application stopped, and can be repeated', async () => {
  await open()
  failures = 1
  await runtime.startApp().catch(() => undefined)
  expect(runtime.appState).toBe('stopped')
  expect(await runtime.startApp()).toEqual({ ok: true, value: undefined })
})

test('a stop that comes a turn after the service ends the start', async () => {
  await open('', [OTHER])
  const { onDeclaredDown } = MetadataService.prototype
  let stopping: Promise<void> | undefined
  vi.spyOn(MetadataService.prototype, 'onDeclaredDown').mockImplementation(function (this: MetadataService, listener) {
    setImmediate(() => {
      stopping = runtime.stopApp()
    })
    return onDeclaredDown.call(this, listener)
  })
  expect(await runtime.startApp()).toEqual({ ok: false, error: { kind: 'stopped' } })
  await stopping
})

test('what asks for a stopped application is not carried out on one that was started meanwhile', async () => {
  await open()
  const { joining, giveUp } = await joinInVain()
  const starting = execute('start_app')
  const resetting = execute('force_reset')
  await new Promise((wake) => setTimeout(wake, 100))
  giveUp()
  await Promise.all([joining, starting])
  const { id } = runtime
  await resetting
  expect(removals).not.toContain('running')
  expect({ state: runtime.appState, id: runtime.id }).toEqual({ state: 'running', id })
  expect(existsSync(join(directory, 'raft', 'raft.log'))).toBe(true)
})

test('a node leaves a lost history before anybody can start it again', async () => {
  await open()
  const listeners: ((event: PartitionEvent) => void)[] = []
  const { onPartition } = MetadataService.prototype
  vi.spyOn(MetadataService.prototype, 'onPartition').mockImplementation(function (this: MetadataService, listener) {
    listeners.push(listener)
    return onPartition.call(this, listener)
  })
  await runtime.startApp()
  for (const listener of [...listeners]) listener({ kind: 'superseded', lineage: 7 as Lineage, members: [OTHER] })
  void runtime.startApp() // ctl start_app, while the node stops.
  await vi.waitFor(() => expect(removals).toHaveLength(1), 10_000)
  expect(removals).not.toContain('running')
})

test('a first boot that was cut short goes on at the next', async () => {
  await open('default_user = admin\ndefault_pass = secret\n')
  const { start } = MetadataService.prototype
  vi.spyOn(MetadataService.prototype, 'start').mockImplementationOnce(function (this: MetadataService, ...args) {
    start.apply(this, args)
    void runtime.stopApp() // SIGTERM, a moment after the cluster was founded.
  })
  expect(await runtime.startApp()).toMatchObject({ ok: false, error: { kind: 'stopped' } })
  expect(await runtime.startApp()).toEqual({ ok: true, value: undefined })
  const users = [...(runtime.app()?.metadata.users() ?? [])].map(({ name }) => name)
  expect(users).toEqual(['admin' as UserName])
})

test('a stop does not wait for a start that was asked for before it and has not begun', async () => {
  await open('', [OTHER]) // Without which it cannot start.
  const { giveUp } = await joinInVain()
  const starting = runtime.startApp()
  const stopping = runtime.stopApp()
  giveUp()
  await stopping // It never ends if it waits for the start.
  expect(await starting).toEqual({ ok: false, error: { kind: 'stopped' } })
})

test('a start that finds no majority tells whom it waits for', async () => {
  await open('', [OTHER])
  const starting = runtime.startApp()
  await vi.waitFor(() => expect(runtime.awaited).toBe('waiting for a majority of the disc nodes (rabbit@b)'), 10_000)
  await runtime.stopApp()
  await starting
  expect(runtime.awaited).toBeUndefined()
})

test('a join whose answer was lost can be tried again', async () => {
  await open()
  const ids: string[] = []
  vi.spyOn(endpoint.control, 'ask').mockImplementation((_address, { payload }, done) => {
    ids.push((JSON.parse(Buffer.from(payload).toString()) as { id: string }).id)
    done(fail({ kind: 'timeout' })) // The cluster may have taken it in.
  })
  for (const seed of ['a@localhost:1', 'a@localhost:1', 'b@localhost:2']) {
    await runtime.joinCluster(seed as NodeName, 'disc')
  }
  expect(ids[1]).toBe(ids[0])
  expect(ids[2]).not.toBe(ids[0]) // Perhaps another cluster.
})

test('a node that left to change its type, and heard no answer to its join, can join as the same one', async () => {
  await open('', [{ ...OTHER, name: 'a@localhost' as NodeName }])
  const ids: string[] = []
  vi.spyOn(endpoint.control, 'ask').mockImplementation((_address, { name, payload }, done) => {
    const from = { id: OTHER.id, name: OTHER.name, incarnation: 1 as Incarnation }
    if (name === 'cluster.leave') return done(ok({ from, payload: Buffer.from('{"kind":"left"}') }))
    ids.push((JSON.parse(Buffer.from(payload).toString()) as { id: string }).id)
    done(fail({ kind: 'timeout' }))
  })
  expect(await runtime.changeRole('ram')).toMatchObject({ error: { kind: 'notTakenBack' } })
  await runtime.joinCluster('a@localhost:1' as NodeName, 'ram')
  expect(ids).toHaveLength(2)
  expect(ids[1]).toBe(ids[0])
})

test('a node that may not be a ram node keeps its type, and joins as a disc node', async () => {
  await open('deprecated_features.permit.ram_node_type = false', [OTHER])
  const roles: string[] = []
  vi.spyOn(endpoint.control, 'ask').mockImplementation((_address, { payload }, done) => {
    roles.push((JSON.parse(Buffer.from(payload).toString()) as { role: string }).role)
    done(fail({ kind: 'timeout' }))
  })
  expect(await runtime.changeRole('ram')).toMatchObject({ error: { text: expect.stringContaining('ram_node_type') } })
  await runtime.joinCluster('a@localhost:1' as NodeName, 'ram')
  expect(roles).toEqual(['disc'])
})

test('a reset that is cut short is completed by the next start', async () => {
  await open()
  await runtime.startApp()
  await runtime.stopApp()
  const before = runtime.id
  isWipeCut = true
  await runtime.forceReset().catch(() => undefined)
  await endpoint.close()
  isWipeCut = false
  await open() // The next process.
  expect(await runtime.startApp()).toEqual({ ok: true, value: undefined })
  expect(runtime.id).not.toBe(before)
})
