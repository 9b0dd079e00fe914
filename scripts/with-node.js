// Plain JavaScript for Node 18 or newer. It runs a program with the newest available Node, which must be 26 or newer.
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import * as nodeModule from 'node:module'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import { isatty } from 'node:tty'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { endWithNpm } from './end-with-starter.js'

const NODE_MAJOR = 26
export const root = dirname(dirname(fileURLToPath(import.meta.url)))
/** Node's compile cache, keyed by file contents. It halves the start time. */
const COMPILED = join(root, 'node_modules', '.cache', 'compiled')
/** This module is preloaded so that the program ends if this process is killed and cannot forward the signal. */
const END_WITH_STARTER = pathToFileURL(join(root, 'scripts', 'end-with-starter.js')).href

/**
 * Makes glibc request 2 MiB pages for large allocations; other C libraries ignore it. Messages are stored in such
 * allocations, and on a virtual machine each new 4 KiB page stalls all publishers for some microseconds.
 */
const LARGE_PAGES = 'glibc.malloc.hugetlb=1'

/**
 * Runs the module at `url` as this command's program, in this process unless a newer Node is available. A broker
 * ignores Ctrl-Z and tolerates receiving the same Ctrl-C twice.
 */
export async function runProgram(url, { isBroker = false } = {}) {
  ignoreDebuggerSignal()
  // A check of the configuration writes nothing, not even to the compile cache.
  if (isBroker && process.argv.some((word) => word.startsWith('--check'))) process.env.NODE_DISABLE_COMPILE_CACHE = '1'
  // A clone runs the sources, and a pull may have changed a .proto file. The package has no generator.
  if (url.endsWith('.ts')) (await import('./generate/generate-proto.js')).generateProto()
  const node = chooseNode()
  if (node !== process.execPath) {
    runBy(node, ['--disable-sigusr1', fileURLToPath(url), ...process.argv.slice(2)], isBroker)
    return
  }
  // This must precede large imports. If the folder is not writable, Node compiles everything on each start.
  nodeModule.enableCompileCache(process.env.NODE_COMPILE_CACHE ?? compileCache())
  endWithNpm()
  await import(url)
}

/** `WARREN_COMPILE_CACHE` is for users who cannot write to the installation. Root runs no code that they could change. */
function compileCache() {
  return (process.getuid?.() !== 0 && process.env.WARREN_COMPILE_CACHE) || COMPILED
}

/** Runs `args` as a child process on this terminal, and exits with its exit code. */
export function runOnRequiredNode(args) {
  ignoreDebuggerSignal()
  runBy(chooseNode(), args, false)
}

/** Without a listener, SIGUSR1 opens the debugger of Node.js to every local user, in a launcher too. */
function ignoreDebuggerSignal() {
  process.on('SIGUSR1', () => {})
}

function runBy(node, args, isBroker) {
  const path = `${dirname(node)}:${join(root, 'node_modules', '.bin')}:${process.env.PATH ?? ''}`
  const env = { NODE_COMPILE_CACHE: COMPILED, GLIBC_TUNABLES: LARGE_PAGES, ...process.env, PATH: path }

  // Signals are forwarded, except a terminal's Ctrl-C: the program receives that itself, and may treat a second one as
  // a forced stop. The handlers come first, because the program may be ready before this process runs again.
  const hearsTerminal = isatty(0) && !isBroker
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => (signal === 'SIGINT' && hearsTerminal) || child.kill(signal))
  }
  if (isBroker) process.on('SIGTSTP', () => {})

  const child = spawn(node, ['--import', END_WITH_STARTER, ...args], { stdio: 'inherit', env })
  endWithNpm()
  child.on('error', (error) => stop(`${node} cannot be run: ${error.message}`))
  child.on('exit', (code, signal) => {
    process.exitCode = signal === null ? (code ?? 1) : 128 + (constants.signals[signal] ?? 0)
  })
}

/** Whether a suitable Node is available. npm reports no error for an optional package that it could not fetch. */
export function hasNode() {
  return packagedNode() !== undefined || isEnough(process.versions.node)
}

/** Returns the newer of this Node and the one in node_modules. The latter needs glibc, so it is tried first. */
function chooseNode() {
  const packaged = packagedNode()
  const own = process.versions.node
  const isOwnEnough = isEnough(own)
  if (isOwnEnough && (packaged === undefined || !isOlder(own, packaged.version))) return process.execPath
  if (packaged !== undefined && spawnSync(packaged.file, ['--version']).status === 0) return packaged.file
  if (isOwnEnough) return process.execPath
  const platform = `${process.platform}-${process.arch}`
  const why =
    packaged === undefined
      ? `node_modules has none for ${platform} ('npm install' without --omit=optional brings it for Linux and for macOS on ARM)`
      : `the one in node_modules does not run on this machine (it needs libatomic, and glibc 2.28, which Alpine Linux, for one, does not have)`
  return stop(
    `Node ${NODE_MAJOR} or newer is needed. This one is ${process.version}, and ${why}. Install Node ${NODE_MAJOR} or newer, by the system's packages or from nodejs.org.`,
  )
}

function isEnough(version) {
  return Number(version.split('.')[0]) >= NODE_MAJOR
}

function packagedNode() {
  const platform = `${process.platform}-${process.arch}`
  // npm installs dependencies beside a package or in a parent folder.
  for (let above = root; ; above = dirname(above)) {
    for (const name of [`node-${platform}`, `node-bin-${platform}`]) {
      const folder = join(above, 'node_modules', name)
      const file = join(folder, 'bin', 'node')
      if (!existsSync(file)) continue
      return { file, version: JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version }
    }
    if (above === dirname(above)) return undefined
  }
}

/** Compares two versions such as 24.1.0. */
export function isOlder(one, other) {
  const [a, b] = [one, other].map((version) => version.split('.').map(Number))
  const at = a.findIndex((part, index) => part !== b[index])
  return at >= 0 && a[at] < b[at]
}

function stop(text) {
  console.error(text)
  process.exit(1)
}
