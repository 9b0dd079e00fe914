// A broker whose starter gets the signal: a supervisor, a container or a script knows that process only.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { until } from '@warren/testkit/nodes'
import { expect, onTestFailed, onTestFinished, test } from 'vitest'

const ROOT = resolve(import.meta.dirname, '../..')
const LAUNCH = `
  import { runOnRequiredNode } from './scripts/with-node.js'
  runOnRequiredNode(['packages/server/src/main.ts', ...process.argv.slice(1)])`
const LAUNCHER = [process.execPath, '--input-type=module', '-e', LAUNCH, '--']
const NPX = ['npm', 'exec', '--offline', '--', 'warren']

async function started(command: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-signals-'))
  const [program = '', ...args] = command
  const flags = ['--amqp-host', '127.0.0.1', '--cluster-host', '127.0.0.1', '--amqp-port', '0', '--cluster-port', '0']
  const own = [
    '--name',
    'signals@localhost',
    '--data-dir',
    join(folder, 'data'),
    '--cookie-file',
    join(folder, 'cookie'),
  ]
  const starter: ChildProcess = spawn(program, [...args, ...own, ...flags], {
    cwd: ROOT,
    env: { ...process.env, TMPDIR: folder },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  onTestFinished(() => {
    starter.kill('SIGKILL')
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  })
  starter.stderr?.pipe(process.stderr, { end: false })
  let log = ''
  onTestFailed(() => console.error(log))

  // Only the test's timeout limits this wait, because npm may have to install and build the package first.
  await new Promise<void>((running, reject) => {
    starter.stdout?.on('data', (chunk: Buffer) => {
      log += chunk.toString()
      if (log.includes('application started')) running()
    })
    starter.once('error', reject)
    starter.once('close', (code, signal) =>
      reject(new Error(`${program} ended (${signal ?? code}) before the node started`)),
    )
  })
  const { pid: broker } = JSON.parse(readFileSync(join(folder, 'data', 'node.pid'), 'utf8')) as { pid: number }
  onTestFinished(() => {
    if (isAlive(broker)) process.kill(broker, 'SIGKILL')
  })
  return { starter, broker, log: () => log }
}

function isAlive(processId: number): boolean {
  try {
    process.kill(processId, 0)
    return true
  } catch {
    return false
  }
}

test('SIGHUP and SIGTSTP are ignored, SIGINT stops the broker in order', async () => {
  const { starter, broker, log } = await started(LAUNCHER)
  process.kill(broker, 'SIGTSTP')
  starter.kill('SIGHUP')
  process.kill(broker, 'SIGHUP')
  starter.kill('SIGINT')
  expect(await once(starter, 'exit')).toEqual([0, null])
  expect(isAlive(broker)).toBe(false)
  await expect.poll(log).toMatch(/signal=SIGINT.*warren stopped/s)
})

test('SIGUSR1 opens no debugger, and the broker keeps running', async () => {
  const { starter, broker, log } = await started([process.execPath, 'packages/server/src/main.ts'])
  let errors = ''
  starter.stderr?.on('data', (chunk: Buffer) => {
    errors += chunk.toString()
  })
  process.kill(broker, 'SIGUSR1')
  starter.kill('SIGTERM')
  expect(await once(starter, 'close')).toEqual([0, null])
  expect(log()).toContain('warren stopped')
  expect(errors).not.toMatch(/debugger|inspector/i)
})

test.each([
  ['the launcher', 'SIGKILL', LAUNCHER],
  ['npm', 'SIGTERM', NPX],
  ['npm', 'SIGHUP', NPX],
  ['npm', 'SIGKILL', NPX],
] as const)('a broker stops in order when %s gets %s', async (_name, signal, command) => {
  const { starter, broker, log } = await started(command)
  starter.kill(signal)
  await until('the broker has ended', () => !isAlive(broker))
  await until('it has said so', () => log().includes('warren stopped'))
})
