// A node of either broker, with RabbitMQ's programs in a folder of their own, as on a machine that a tool manages.
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePort, LocalNode, programFile } from '@warren/testkit/nodes'
import { RabbitmqNode } from '@warren/testkit/rabbitmq'

export interface Machine {
  readonly node: string
  readonly httpPort: number
  /** The folder with `rabbitmqctl` and the other programs, which address this node by default. */
  readonly bin: string
  stop(): Promise<void>
}

const PROGRAMS = ['rabbitmqctl', 'rabbitmq-diagnostics', 'rabbitmq-plugins', 'rabbitmq-queues', 'rabbitmq-upgrade']

/** Nodes in the same `folder` can form a cluster. `enabledPlugins` is the text of that file. */
export async function startWarren(folder: string, name: string, enabledPlugins = '[].'): Promise<Machine> {
  const cookieFile = join(folder, '.erlang.cookie')
  writeFileSync(cookieFile, 'TESTCOOKIE', { mode: 0o600 })
  mkdirSync(join(folder, name))
  writeFileSync(join(folder, name, 'enabled_plugins'), enabledPlugins)
  const httpPort = await freePort()
  const node = new LocalNode({
    name: `${name}@localhost`,
    folder: join(folder, name),
    cookieFile,
    amqpPort: await freePort(),
    clusterPort: await freePort(),
    flags: ['--http-host', '127.0.0.1', '--http-port', String(httpPort)],
  })
  node.start()
  await node.ready()

  const variables = { HOME: folder, TMPDIR: folder, RABBITMQ_NODENAME: node.name }
  const bin = writePrograms(join(folder, `${name}-bin`), variables, (program) => [
    process.execPath,
    programFile('ctl'),
    '--script-name',
    program,
  ])
  return { node: node.name, httpPort, bin, stop: () => node.kill() }
}

export async function startRabbitmq(folder: string): Promise<Machine & { readonly pluginsFile: string }> {
  const httpPort = await freePort()
  const node = new RabbitmqNode({
    name: 'rabbit@localhost',
    amqpPort: await freePort(),
    distributionPort: await freePort(),
    folder: join(folder, 'rabbitmq'),
    plugins: ['rabbitmq_management'],
    settings: [`management.tcp.port = ${httpPort}`, 'management.tcp.ip = 127.0.0.1'],
  })
  await node.start()

  const [, environment] = node.programOf('rabbitmqctl')
  const variables = Object.entries(environment).filter(([name]) => /^(?:HOME$|PATH$|RABBITMQ_|ERL_)/.test(name))
  // Puppet sets the C locale, of which Elixir would warn in the output that Puppet parses.
  variables.push(['LC_ALL', 'C.UTF-8'], ['ERL_FLAGS', '+S 1 +sbwt none +sbwtdcpu none +sbwtdio none'])
  const bin = writePrograms(join(folder, 'bin'), Object.fromEntries(variables), (name) => [node.programOf(name)[0]])
  return { node: node.name, httpPort, bin, pluginsFile: join(node.folder, 'plugins'), stop: () => node.kill() }
}

/** Runs one of the machine's programs, and rejects if it fails. */
export async function runOn({ bin }: Machine, program: string, ...args: readonly string[]): Promise<void> {
  await promisify(execFile)(join(bin, program), args)
}

/** The variables are in the scripts, because Puppet replaces HOME. */
function writePrograms(bin: string, variables: NodeJS.ProcessEnv, commandOf: (program: string) => string[]): string {
  mkdirSync(bin)
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`)
  for (const program of PROGRAMS) {
    const words = [...assignments, ...commandOf(program)].map((word) => `'${word.replaceAll("'", "'\\''")}'`)
    writeFileSync(join(bin, program), `#!/bin/sh\nexec env ${words.join(' ')} "$@"\n`, { mode: 0o755 })
  }
  return bin
}
