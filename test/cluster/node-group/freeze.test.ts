// Frozen processes of a node group. The tests mostly wait, so they run concurrently.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { open } from '@warren/testkit/clients'
import { portTaken, until } from '@warren/testkit/nodes'
import { describe, expect, type TestContext, test } from 'vitest'
import { allExit, hasExited, Machine } from './machine.ts'

/** A process counts as frozen after 5 s more than this. */
async function startMachine({ onTestFinished }: TestContext, unreachableSeconds = 5, settings = ''): Promise<Machine> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-group-'))
  const file = join(folder, 'node.conf')
  writeFileSync(file, `unreachable_node_timeout = ${unreachableSeconds}\n${settings}`)
  const machine = await Machine.create(folder, 'rabbit', { flags: ['--config', file] })
  onTestFinished(async () => {
    machine.node.signal('SIGCONT')
    await machine.node.kill()
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  })
  await machine.start(2)
  return machine
}

describe.runIf(process.platform === 'linux').concurrent('a node group', () => {
  test.for([1, 2])('NODE-GROUP-6: ends if its process %i stays frozen', async (number, context) => {
    const machine = await startMachine(context)
    const pids = machine.processIds()
    process.kill(pids[number - 1], 'SIGSTOP')
    expect(await machine.node.exited()).not.toBe(0)
    await allExit(pids)
    expect(machine.log).toContain('is frozen')
    await until('the client port is closed', async () => !(await portTaken(machine.node.options.amqpPort)))
  })

  test('NODE-GROUP-6: continues after a freeze of the whole machine', async (context) => {
    const machine = await startMachine(context)
    const pids = machine.processIds()
    machine.node.signal('SIGSTOP')
    await sleep(12_000)
    for (const pid of pids) {
      process.kill(pid, 'SIGCONT')
      await sleep(1500) // The first process checks the second while that is still frozen.
    }
    await until('the group is healthy', async () => (await machine.node.control('check_running', [])) !== undefined)
    expect(pids.map(hasExited)).toEqual([false, false])
  })

  test.for([1, 2])('SUPERVISED-1: only delays the confirms while its process %i stalls', async (number, context) => {
    const machine = await startMachine(context, 600, 'net_ticktime = 2\n')
    const connections = []
    await until('both processes have a client', async () => {
      connections.push(await open(machine.node.uri))
      return new Set(await machine.nodesOfClients()).size === 2
    })
    const channels = await Promise.all(connections.map((connection) => connection.createConfirmChannel()))
    for (const queue of ['q1', 'q2']) await channels[0].assertQueue(queue)

    const pid = machine.processIds()[number - 1]
    process.kill(pid, 'SIGSTOP')
    for (const channel of channels) for (const queue of ['q1', 'q2']) channel.sendToQueue(queue, Buffer.from('x'))
    const confirmed = Promise.all(channels.map((channel) => channel.waitForConfirms()))
    await sleep(6000) // Three times `net_ticktime`.
    process.kill(pid, 'SIGCONT')

    await confirmed
    await until('the end of the stall is logged', () => machine.log.includes('a stalled process has continued'))
    expect(machine.log).not.toMatch(/node unreachable|session for queues closed/)
    for (const connection of connections) await connection.close()
  })

  test('fails a liveness probe while an additional node does not respond', async (context) => {
    const machine = await startMachine(context, 600)
    const [, second] = machine.processIds()
    process.kill(second, 'SIGSTOP')
    expect((await machine.node.ctl('ping')).stderr).toContain('node rabbit-2@localhost: it does not respond')
    process.kill(second, 'SIGCONT')
    await machine.run('ping')
  })
})
