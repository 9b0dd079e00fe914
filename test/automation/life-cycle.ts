// The life of a broker that a tool manages. Each run must change exactly the resources that differ.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Machine, runOn, startRabbitmq, startWarren } from './machine.ts'
import type { Tool } from './tool.ts'

/** What an operator takes along from the RabbitMQ node that the same tool has configured. */
interface Recording {
  readonly enabledPlugins: string
  readonly definitions: unknown
}

const BY_HAND = [
  ['delete_queue', '-p', 'shop', 'orders.new'],
  ['clear_policy', '-p', 'shop', 'limits'],
  ['change_password', 'admin', 'forgotten'],
]

export function runLifeCycle(name: string, tool: Tool): Promise<void> {
  return withMachines(async (folder, machines) => {
    const start = async (node: string, enabledPlugins?: string): Promise<Machine> => {
      const machine = await startWarren(folder, node, enabledPlugins)
      machines.push(machine)
      return machine
    }
    const expectRun = async (step: string, machine: Machine, expected: readonly string[], isNewNode = false) => {
      const changed = await tool.apply(machine, { folder, isNewNode })
      assert.deepEqual(changed.toSorted(), expected.toSorted())
      console.log(`${name}, ${step}: ${changed.length === 0 ? 'no change' : `${changed.length} changed`}`)
    }

    const first = await start('first')
    await expectRun('first run', first, tool.changes.created)
    await expectRun('second run', first, [])

    for (const args of BY_HAND) await runOn(first, 'rabbitmqctl', ...args)
    await expectRun('after changes by hand', first, tool.changes.repaired)

    const second = await start('second')
    await runOn(second, 'rabbitmqctl', 'join_cluster', first.node)
    await runOn(second, 'rabbitmq-queues', 'rebalance', 'all')
    await expectRun('on a new node', second, tool.changes.onNewNode, true)
    await Promise.all([first.stop(), second.stop()])

    const { enabledPlugins, definitions } = JSON.parse(readFileSync(recordingFile(name), 'utf8')) as Recording
    const moved = await start('moved', enabledPlugins)
    writeFileSync(join(folder, 'definitions.json'), JSON.stringify(definitions))
    await runOn(moved, 'rabbitmqctl', 'import_definitions', join(folder, 'definitions.json'))
    await expectRun('after a move from RabbitMQ', moved, [])
  })
}

/** Lets the tool configure a RabbitMQ node, and saves the result for the last step of the life cycle. */
export function recordRabbitmq(name: string, tool: Tool): Promise<void> {
  return withMachines(async (folder, machines) => {
    const machine = await startRabbitmq(folder)
    machines.push(machine)
    await tool.apply(machine, { folder, isNewNode: false })
    await runOn(machine, 'rabbitmqctl', 'export_definitions', join(folder, 'definitions.json'))
    const recording: Recording = {
      enabledPlugins: readFileSync(machine.pluginsFile, 'utf8'),
      definitions: JSON.parse(readFileSync(join(folder, 'definitions.json'), 'utf8')),
    }
    writeFileSync(recordingFile(name), `${JSON.stringify(recording)}\n`)
  })
}

async function withMachines(run: (folder: string, machines: Machine[]) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-automation-'))
  const machines: Machine[] = []
  try {
    await run(folder, machines)
  } finally {
    await Promise.all(machines.map((machine) => machine.stop()))
    rmSync(folder, { recursive: true, force: true })
  }
}

function recordingFile(name: string): string {
  return join(import.meta.dirname, 'testdata', `${name}.json`)
}
