// A Warren cluster, and ctl without its process: five hundred command lines would take minutes to start.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { programOf, runCtl, thisMachine } from '@warren/ctl'
import { startApiCluster } from '@warren/testkit/http'
import { clusterStatus, until } from '@warren/testkit/nodes'
import type { CommandOutcome, StartedTarget } from './command-target.ts'

export async function warrenTarget(count = 3): Promise<StartedTarget> {
  const cluster = await startApiCluster(count)
  const { folder } = cluster
  writeFileSync(join(folder, '.erlang.cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const { TMPDIR: usualFolder } = process.env
  // Below it nodes find each other by name; ours are the only ones that this process knows from now on.
  process.env['TMPDIR'] = folder
  const target = {
    name: 'Warren',
    nodes: Array.from({ length: count }, (_, index) => {
      const { name, uri, options } = cluster.node(index + 1)
      return { name, uri, amqpPort: options.amqpPort, httpPort: cluster.httpPort(index + 1) }
    }),
    folder,
    run: (program: string, args: readonly string[], input: string) =>
      runInside(['--script-name', program, ...args], folder, input),
    down: async (number: number) => {
      await cluster.node(number).kill()
      const { name } = cluster.node(number)
      const hasGone = async () => !(await clusterStatus(cluster.node(1))).running.includes(name)
      await until(`the others know that ${name} is down`, hasGone)
    },
    up: async (number: number) => {
      cluster.node(number).start()
      await cluster.node(number).ready()
    },
  }
  const close = async (): Promise<void> => {
    if (usualFolder === undefined) delete process.env['TMPDIR']
    else process.env['TMPDIR'] = usualFolder
    await cluster.close()
  }
  return { target, close }
}

async function runInside(argv: readonly string[], home: string, input: string): Promise<CommandOutcome> {
  const printed = { stdout: '', stderr: '' }
  const write = (text: string): void => {
    printed.stdout += text
  }
  const writeError = (text: string): void => {
    printed.stderr += text
  }
  const lines = input === '' ? [] : input.split('\n')
  const exitCode = await runCtl({
    ...programOf(argv),
    ...thisMachine(write),
    homeDirectory: home,
    output: { write, writeError, style: { isTerminal: false } },
    password: { readLine: async () => lines.shift() },
  })
  return { exitCode, ...printed }
}
