// Runs the README's two commands in a fresh copy of this clone, on Node.js and npm from conda-forge. With several
// versions, the same copy moves from one to the next, as when a user changes version.
//   npm run soak -- node-versions [VERSION...]      The default is the oldest version that the bootstrap accepts.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { freePortRange } from '@warren/testkit/nodes'
import { stop } from '../command-line.ts'

const USAGE = 'Usage: npm run soak -- node-versions [VERSION...]'
const ROOT = resolve(import.meta.dirname, '../..')
/** Includes the installation from the npm registry. */
const COMMAND_MS = 600_000
/** Three each for AMQP, HTTP and the cluster, and three for metrics, which begin 20 above those for HTTP. */
const PORTS = 26
const OLDEST_VERSION = '18'
const SMALL_TEST = 'scripts/package/dependencies.test.ts'

const versions = process.argv.length > 2 ? process.argv.slice(2) : [OLDEST_VERSION]
if (!versions.every((version) => /^\d+(?:\.\d+){0,2}$/.test(version))) stop(USAGE)

const clone = mkdtempSync(join(tmpdir(), 'warren-clone-'))
try {
  for (const file of execFileSync('git', ['ls-files', '-z'], { cwd: ROOT, encoding: 'utf8' }).split('\0')) {
    if (file !== '' && existsSync(join(ROOT, file)))
      cpSync(join(ROOT, file), join(clone, file), { verbatimSymlinks: true })
  }
  execFileSync('git', ['init', '--quiet'], { cwd: clone }) // The checks ask git which files are ignored.
  for (const version of versions) {
    const options = { cwd: clone, env: environmentWith(installNode(version)), timeout: COMMAND_MS }
    const actual = execFileSync('node', ['--version'], { ...options, encoding: 'utf8' }).trim()
    assert(`${actual}.`.startsWith(`v${version}.`), `expected Node.js ${version}, but ${actual} is first in the PATH`)
    await checkStart(options.env)
    execFileSync('npm', ['test', '--', SMALL_TEST], { ...options, stdio: 'inherit' })
    console.log(`Node.js ${actual}: the cluster starts, the console is served, and the checks and a test pass`)
  }
} finally {
  rmSync(clone, { recursive: true, force: true })
}

/** Returns the folder that contains `node` and `npm`. */
function installNode(version: string): string {
  const prefix = join(ROOT, '.warren', `node-${version}`)
  if (!existsSync(join(prefix, 'bin/npm'))) {
    const args = ['create', '-qy', '-p', prefix, '--override-channels', '-c', 'conda-forge', `nodejs=${version}`]
    execFileSync('micromamba', args, { stdio: ['ignore', 'ignore', 'inherit'] })
  }
  return join(prefix, 'bin')
}

/** The environment of a new user: without the variables and programs that npm and the launcher have added. */
function environmentWith(programs: string): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !/^(?:npm_|WARREN_|NODE_COMPILE_CACHE)/.test(name))
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => !folder.includes('node_modules'))
  return { ...Object.fromEntries(own), PATH: [programs, ...path].join(delimiter) }
}

async function checkStart(environment: NodeJS.ProcessEnv): Promise<void> {
  const amqpPort = await freePortRange(PORTS)
  const httpPort = amqpPort + 3
  const env = {
    ...environment,
    WARREN_START_NAME: `versions${process.pid}-`,
    WARREN_START_AMQP_PORT: String(amqpPort),
    WARREN_START_HTTP_PORT: String(httpPort),
    WARREN_START_CLUSTER_PORT: String(httpPort + 3),
  }
  const npm = spawn('npm', ['start'], { cwd: clone, env, stdio: ['ignore', 'pipe', 'inherit'], timeout: COMMAND_MS })
  const closed = once(npm, 'close')
  try {
    await new Promise<void>((started, reject) => {
      let output = ''
      npm.stdout.setEncoding('utf8').on('data', (text: string) => {
        output += text
        if (output.includes('The cluster is running')) started()
      })
      npm.on('exit', () => reject(new Error(`npm start has ended:\n${output}`)))
    })
    assert.match(await (await fetch(`http://127.0.0.1:${httpPort}/`)).text(), /src="console-/)
  } finally {
    npm.kill()
    await closed
  }
}
