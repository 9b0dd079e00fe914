// `npm run soak -- installed`: installs the package outside this clone, from a file and from a git URL. It then forms a
// cluster with the installed programs and runs the manual's tests of an embedded broker. It takes some minutes and needs the npm registry.
//   npm run soak -- installed [--only file|git]
import { type ChildProcess, execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ended, startedNode } from '@warren/testkit/install'
import { readFlags, stop } from '../command-line.ts'
import { startBuild } from '../release/files/build.ts'
import { buildNpmPackage } from '../release/files/npm-package.ts'

const USAGE = 'Usage: npm run soak -- installed [--only file|git]'
const ROOT = resolve(import.meta.dirname, '../..')
const EMBEDDED = `
import { startBroker } from 'warren'
const protocols = ['mqtt', 'stomp', 'stream', 'web-amqp', 'web-mqtt', 'web-stomp']
const broker = await startBroker({ nodes: 2, http: true, protocols })
const upgrade = await fetch(broker.urls['web-stomp'].replace('ws:', 'http:'))
if (upgrade.status !== 426) throw new Error('web-stomp: ' + upgrade.status)
const login = { authorization: 'Basic ' + btoa('guest:guest') }
for (const path of ['exchanges?columns=name', 'applications', 'limits/vhosts']) {
  const { status } = await fetch(new URL('/api/' + path, broker.httpUrl).href, { headers: login })
  if (status !== 200) throw new Error(path + ': ' + status)
}
console.log(process.version + ': ' + broker.nodes.length + ' nodes in this process')
await broker.stop()
`

const EXAMPLES = join(ROOT, 'packages/docs/examples/testing')
/** The first start of a test runner is slow on a busy machine. */
const TIMEOUT = '60000'
const JEST = ['node_modules/jest/bin/jest.js', '--runInBand', '--testTimeout', TIMEOUT]
/** The arguments of `node` for each example. */
const RUNNERS: Readonly<Record<string, readonly string[]>> = {
  'vitest.test.mjs': ['node_modules/vitest/vitest.mjs', 'run', '--testTimeout', TIMEOUT, '--hookTimeout', TIMEOUT],
  'jest.test.cjs': JEST,
  'jest.test.mjs': ['--experimental-vm-modules', ...JEST],
  'node.test.cjs': ['--test'],
}
/** Compiled both as an ES module and as CommonJS. */
const TYPED = `
import { type BrokerOptions, startBroker } from 'warren'
export const refusesUnknown: 'node' extends keyof BrokerOptions ? never : true = true
export async function use(): Promise<string> {
  await using broker = await startBroker({ definitions: { queues: [] }, nodes: 3 })
  await Promise.all([broker.reset(), broker.restart(), broker.dropConnections(), broker.nodes[0]?.start()])
  return broker.username
}
`

const { only } = readFlags(USAGE, { only: { type: 'string' } })
if (only !== undefined && only !== 'file' && only !== 'git') stop(USAGE)

const folder = mkdtempSync(join(tmpdir(), 'warren-installed-'))
try {
  if (only !== 'git') await tryPackage('file', buildNpmPackage(startBuild(folder, true)))
  // A git URL installs only committed files.
  const commit = only === 'file' ? undefined : wholeHistory()
  if (commit !== undefined) await tryPackage('git', `git+${pathToFileURL(ROOT).href}#${commit}`)
  else if (only !== 'file') console.log('git: skipped, because this is not a clone with full history')
} finally {
  rmSync(folder, { recursive: true, force: true })
}

/** Returns the current commit, or undefined if this checkout cannot be cloned. */
function wholeHistory(): string | undefined {
  try {
    if (run('git', ['rev-parse', '--is-shallow-repository'], ROOT).trim() !== 'false') return undefined
    return run('git', ['rev-parse', 'HEAD'], ROOT).trim()
  } catch {
    return undefined // This is not a clone, or git is missing.
  }
}

async function tryPackage(name: string, source: string): Promise<void> {
  const home = join(folder, name)
  mkdirSync(home)
  writeFileSync(join(home, 'package.json'), '{"name":"newcomer","private":true}')
  const startedMs = performance.now()
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', source], home)
  console.log(`${name}: installed in ${((performance.now() - startedMs) / 1000).toFixed(0)} s`)
  writeFileSync(join(home, 'embedded.mjs'), EMBEDDED)
  console.log(`${name}: ${run('node', ['embedded.mjs'], home).trim()}`)
  await formCluster(name, home)
  // Both sources give the same bundle.
  if (name === (only ?? 'file')) runExamples(name, home)
}

function runExamples(name: string, home: string): void {
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', 'amqplib', 'jest', 'vitest'], home)
  cpSync(EXAMPLES, home, { recursive: true })
  for (const file of readdirSync(EXAMPLES)) {
    const words = RUNNERS[file] ?? stop(`${file} has no test runner in ${import.meta.filename}`)
    run('node', [...words, file], home)
    console.log(`${name}: ${file} passes`)
  }
  const typed = ['typed.mts', 'typed.cts']
  for (const file of typed) writeFileSync(join(home, file), TYPED)
  const strict = ['--noEmit', '--strict', '--module', 'node16', '--target', 'es2022']
  run(join(ROOT, 'node_modules/.bin/tsc'), [...strict, ...typed], home)
  console.log(`${name}: the type declarations compile`)
}

/** Uses the commands that a new user types. */
async function formCluster(name: string, home: string): Promise<void> {
  const nodes = ['one', 'two'].map((node) => `${node}-${name}-${process.pid}@localhost`)
  const cookie = ['--cookie-file', join(home, 'cookie')]
  const ctl = (node: string, ...words: string[]): string => run('npx', ['ctl', ...cookie, '-n', node, ...words], home)
  const running: ChildProcess[] = []
  try {
    for (const node of nodes) {
      const ports = ['--amqp-port', '0', '--cluster-port', '0', '--http-port', '0', '--metrics-port', 'none']
      const place = ['--name', node, '--data-dir', join(home, node), ...cookie]
      const args = [...place, ...ports]
      running.push(await startedNode(join(home, 'node_modules/.bin/warren'), { args, cwd: home, env: newcomer() }))
    }
    const [first = '', second = ''] = nodes
    for (const words of [['stop_app'], ['join_cluster', first], ['start_app']]) ctl(second, ...words)
    const status = JSON.parse(ctl(first, 'cluster_status', '--formatter', 'json')) as { running_nodes: string[] }
    if (status.running_nodes.length !== 2)
      throw new Error(`${status.running_nodes.join(', ')} run; there should be two`)
    console.log(`${name}: two nodes form a cluster`)
    await checkPages(ctl(first, 'status', '--formatter', 'json'))
    console.log(`${name}: the console and rabbitmqadmin are there`)
  } finally {
    for (const child of running) await ended(child)
  }
}

/** `status` is the node's output of `ctl status` as JSON. */
async function checkPages(status: string): Promise<void> {
  const { listeners } = JSON.parse(status) as { listeners: readonly { protocol: string; port: number }[] }
  const port = listeners.find(({ protocol }) => protocol === 'http')?.port
  const page = await (await fetch(`http://127.0.0.1:${port}/`)).text()
  const script = /src="(console-[^"]+)"/.exec(page)?.[1]
  for (const path of [script, 'cli/rabbitmqadmin']) {
    const { status: code } = await fetch(`http://127.0.0.1:${port}/${path}`)
    if (code !== 200) throw new Error(`the package has no ${path}: ${code}`)
  }
}

function run(program: string, words: readonly string[], cwd: string): string {
  return execFileSync(program, [...words], { cwd, encoding: 'utf8', env: newcomer() })
}

/** An environment without npm's variables, in which the machine's own Node is used. */
function newcomer(): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith('npm_'))
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => !folder.includes('node_modules'))
  return { ...Object.fromEntries(own), PATH: path.join(delimiter) }
}
