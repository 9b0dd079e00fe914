// `npm run containers`: the files in deploy/ for Docker, Compose and Kubernetes against their schemas, and what the image would hold, assembled
// and run without an engine.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { ended, installOwnPackages, startedNode } from '@warren/testkit/install'

interface Image {
  readonly environment: Readonly<Record<string, string>>
  readonly command: readonly [string, ...string[]]
  readonly health: readonly [string, ...string[]]
}

const root = resolve(import.meta.dirname, '../..')
const FILES = ['deploy/container/Dockerfile', 'deploy/compose/compose.yaml', 'deploy/kubernetes/warren.yaml']
/** Where the image has what it writes. */
const HOME = '/var/lib/rabbitmq'
const WITHOUT_VERSION = ['rabbitmq-server', 'warren-perf']

if (!installOwnPackages(import.meta.dirname)) throw new Error('npm install failed in test/containers')
const folder = mkdtempSync(join(tmpdir(), 'warren-containers-'))
try {
  const image = readFiles()
  execFileSync('sh', [join(root, 'deploy/container/assemble.sh'), join(folder, 'warren')], { stdio: 'inherit' })
  await runImage(image)
} finally {
  rmSync(folder, { recursive: true, force: true })
}

function readFiles(): Image {
  const args = [join(import.meta.dirname, 'read.js'), ...FILES]
  const lines = execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' }).trimEnd().split('\n')
  const problems = lines.slice(0, -1)
  if (problems.length > 0) throw new Error(problems.join('\n'))
  console.log(`${FILES.join(', ')}: nothing wrong`)
  return JSON.parse(lines.at(-1) ?? '')
}

/** With the image's variables and commands; its folders are below the one of this run. */
async function runImage({ environment, command, health }: Image): Promise<void> {
  const home = join(folder, 'home')
  mkdirSync(home)
  const path = [join(folder, 'warren/bin'), dirname(process.execPath), '/usr/bin', '/bin'].join(delimiter)
  const moved = Object.entries(environment).map(([name, value]) => [name, value.replace(HOME, home)])
  const env = {
    ...Object.fromEntries(moved),
    PATH: path,
    RABBITMQ_NODENAME: `image-${process.pid}@localhost`,
    RABBITMQ_CONFIG_FILE: join(root, 'deploy/container/rabbitmq/rabbitmq.conf'),
    WARREN_AMQP_PORT: '0',
    WARREN_CLUSTER_PORT: '0',
    WARREN_HTTP_PORT: 'none',
    WARREN_METRICS_PORT: 'none',
  }
  const run = ([program, ...args]: readonly [string, ...string[]]): string =>
    execFileSync(program, args, { env, encoding: 'utf8' }).trim()
  const node = await startedNode(command[0], { args: command.slice(1), cwd: folder, env })
  try {
    console.log(run(health))
    const programs = readdirSync(join(folder, 'warren/bin')).filter((name) => !WITHOUT_VERSION.includes(name))
    for (const name of programs) console.log(`${name}: ${run([name, '--version']).split('\n').at(-1)}`)
  } finally {
    await ended(node)
  }
  if (node.exitCode !== 0) throw new Error(`the node ended with ${node.exitCode}`)
}
