// `npm run soak -- containers`: checks the files in deploy/ for Docker, Compose and Kubernetes, and runs the
// content of the image without a container engine. `--write-manifest` only regenerates the plain manifest from the
// chart.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { ended, installOwnPackages, startedNode } from '@warren/testkit/install'
import { namespacesRefusal } from '@warren/testkit/network'
import { checkChart, writeManifest } from './chart.ts'
import { installPrograms } from './programs.ts'

interface Image {
  readonly environment: Readonly<Record<string, string>>
  readonly command: readonly [string, ...string[]]
  readonly health: readonly [string, ...string[]]
}

const root = resolve(import.meta.dirname, '../..')
const FILES = [
  'deploy/container/Dockerfile',
  'deploy/compose/compose.yaml',
  'deploy/kubernetes/warren.yaml',
  'deploy/compose/standby/compose.yaml',
]
/** Where the image has what it writes. */
const HOME = '/var/lib/rabbitmq'
const WITHOUT_VERSION = ['rabbitmq-server', 'warren-perf']

const folder = mkdtempSync(join(tmpdir(), 'warren-containers-'))
try {
  if (!process.argv.includes('--write-manifest')) await checkAll()
  else if (installPrograms()) await writeManifest(folder)
  else throw new Error('Helm cannot be installed: micromamba is missing or has failed')
} finally {
  rmSync(folder, { recursive: true, force: true })
}

async function checkAll(): Promise<void> {
  if (!installOwnPackages(import.meta.dirname)) throw new Error('npm install failed in test/containers')
  const image = readFiles()
  execFileSync('sh', [join(root, 'deploy/container/assemble.sh'), join(folder, 'warren')], { stdio: 'inherit' })
  await runImage(image)
  if (!installPrograms()) return skip('micromamba is missing, or cannot install Helm and Kubernetes')
  await checkChart(folder)
  const refusal = namespacesRefusal()
  if (refusal !== undefined) return skip(refusal)
  // The namespace of process ids ends every process of these checks with them.
  const namespaces = ['--net', '--pid', '--mount-proc', '--kill-child']
  const isolated = [process.execPath, join(import.meta.dirname, 'isolated.ts'), folder, JSON.stringify(image)]
  execFileSync('unshare', [...namespaces, ...isolated], { stdio: 'inherit' })
}

function skip(reason: string): void {
  if (process.env['WARREN_NO_SKIPS']) throw new Error(reason)
  console.log(`The remaining checks are skipped: ${reason}`)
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
    WARREN_CONFIG_DIR: join(root, 'deploy/container/rabbitmq'),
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
