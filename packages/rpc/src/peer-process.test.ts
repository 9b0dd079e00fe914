import { type ChildProcess, fork } from 'node:child_process'
import { join } from 'node:path'
import type { Peer } from '@warren/cluster'
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { batchOf, openNode, type TestNode, until } from '../test-support/endpoints.ts'
import { executeControl } from './client/index.ts'

let child: ChildProcess | undefined
let node: TestNode | undefined

async function pair({
  detectsSilence = true,
} = {}): Promise<{ readonly here: TestNode; readonly there: Peer; readonly process: ChildProcess }> {
  const here = await openNode('parent', { detectsSilence })
  node = here
  const args = detectsSilence ? [] : ['--long-keepalive']
  const forked = fork(join(import.meta.dirname, '../test-support/endpoint-process.ts'), args, { execArgv: [] })
  child = forked
  const there = await new Promise<Peer>((resolve) => forked.once('message', (peer) => resolve(peer as Peer)))
  forked.send(here.peer)
  here.endpoint.control.setPeers([there])
  await until(() => here.endpoint.data.isUp(there.id), 'the lane')
  await until(() => here.control.messages.length > 0, 'a heartbeat')
  return { here, there, process: forked }
}

afterEach(async () => {
  child?.kill('SIGKILL')
  await node?.endpoint.close()
})

test('a killed peer is noticed by its refused connection, on both lanes', async () => {
  const { here, there, process } = await pair({ detectsSilence: false })
  process.kill('SIGKILL')
  await until(() => here.control.events.at(-1) === `disconnected ${there.id} refused`, 'refused')
  expect(here.data.events).toEqual([`up ${there.id}`, `down ${there.id}`])
})

async function watch(here: TestNode, { id }: Peer): Promise<string[]> {
  const states: string[] = []
  here.control.onExitWatch = (_peer, _incarnation, state) => states.push(state)
  here.endpoint.control.watchExits([id])
  expect(here.endpoint.control.isWatching(id), 'while it dials').toBe(false)
  await until(() => states.includes('open'), 'the idle connection')
  expect(here.endpoint.control.isWatching(id)).toBe(true)
  return states
}

test('EXIT-1: the kernel of a killed peer ends the idle connection', async () => {
  const { here, there, process } = await pair({ detectsSilence: false })
  const states = await watch(here, there)
  process.kill('SIGKILL')
  await until(() => states.includes('ended'), 'the exit')
})

test('EXIT-1: a frozen peer gives no evidence of an exit, and neither does the renewal of its connection', async () => {
  const { here, there, process } = await pair()
  const states = await watch(here, there)
  process.kill('SIGSTOP')
  await until(() => here.control.events.includes(`disconnected ${there.id} closed`), 'the control lane breaks')
  process.kill('SIGCONT')
  await until(() => states.length > 1, 'the next idle connection')
  expect(states).not.toContain('ended')
})

test('EXIT-1: a peer announces the stop of its application', async () => {
  node = await openNode('parent')
  const other = await openNode('other')
  onTestFinished(() => other.endpoint.close())
  node.endpoint.control.setPeers([other.peer])
  await until(() => node?.control.events.includes(`connected ${other.peer.id}`) === true, 'the control lane')
  const states = await watch(node, other.peer)
  other.endpoint.control.listener = undefined
  await until(() => states.includes('ended'), 'the stop')
})

test('a frozen peer loses its lanes, and gets new ones when it goes on', async () => {
  const { here, there, process } = await pair()
  process.kill('SIGSTOP')
  await until(() => !here.endpoint.data.isUp(there.id), 'the data lane breaks')
  await until(() => here.control.events.includes(`disconnected ${there.id} closed`), 'the control lane breaks')
  here.endpoint.data.send(there.id, batchOf('to a lane that is down'))
  process.kill('SIGCONT')
  await until(() => here.endpoint.data.isUp(there.id), 'the lane is back')
  here.endpoint.data.send(there.id, batchOf('echo'))
  await until(() => here.data.batches.length === 1, 'the echo')
  expect(here.data.batches[0]?.toString()).toBe('echo')
})

test('a peer that was frozen until its dialers gave up takes their connections for what they are, and new ones', async () => {
  const { here, there, process } = await pair()
  process.kill('SIGSTOP')
  await until(
    () => here.control.events.at(-1) === `disconnected ${there.id} unreachable`,
    'a dial that is not answered',
  )
  process.kill('SIGCONT')
  await until(() => here.endpoint.data.isUp(there.id), 'the lane is back')
  expect(process.exitCode).toBeNull()
})

test('a command outlives that its terminal takes nothing for some seconds', async () => {
  const { there } = await pair()
  const result = await executeControl({
    address: { host: there.host, port: there.clusterPort },
    cookie: Buffer.from('SECRETCOOKIE'),
    clientName: 'ctl',
    request: { command: 'list_queues', arguments: [], options: {} },
    timeoutMs: 10_000,
    // As writing to a terminal does: this process stands still.
    onRow: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000),
  })
  expect(result).toEqual({ ok: true, value: 'done' })
})
