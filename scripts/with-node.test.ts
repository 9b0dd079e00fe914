import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, test } from 'vitest'

let root = ''
/** Creates a clone with only the launcher and `program.js`, in a folder whose name has a space. */
beforeEach(() => {
  root = join(mkdtempSync(join(tmpdir(), 'launcher-')), 'My Projects')
  for (const file of ['with-node.js', 'end-with-starter.js']) {
    cpSync(join(import.meta.dirname, file), join(root, 'scripts', file))
  }
  writeFileSync(join(root, 'package.json'), '{"type":"module"}')
  writeFileSync(join(root, 'program.js'), 'console.log(process.version, ...process.argv.slice(2))')
  const call = `runProgram(new URL('./program.js', import.meta.url).href, { isBroker: true })`
  writeFileSync(join(root, 'bin.js'), `import { runProgram } from './scripts/with-node.js'\nawait ${call}\n`)
})
afterEach(() => rmSync(dirname(root), { recursive: true, force: true }))

/** Installs `text` as the Node in node_modules, with this `version`. */
function packaged(version: string, text: string): void {
  const folder = join(root, 'node_modules', `node-${process.platform}-${process.arch}`)
  mkdirSync(join(folder, 'bin'), { recursive: true })
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ version }))
  writeFileSync(join(folder, 'bin', 'node'), text)
  chmodSync(join(folder, 'bin', 'node'), 0o755)
}

/** Runs the launcher with this Node, which reports `version`. */
function run(version = process.versions.node) {
  const versions = `Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${version}' } })`
  const lie = `data:text/javascript,${encodeURIComponent(versions)}`
  const args = ['--import', lie, join(root, 'bin.js'), 'a b']
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  return { status, stdout, stderr }
}

const THIS = `exec '${process.execPath}' "$@"`
const OTHER = `#!/bin/sh\necho other; ${THIS}\n`
const NOT_FOR_HERE = '#!/no/such/loader\n' // This fails like a program that is linked against another C library.
const RAN = `${process.version} a b\n`

test('the newer one runs the program, this Node or the one in node_modules', () => {
  expect(run()).toEqual({ status: 0, stdout: RAN, stderr: '' })
  packaged('26.9.0', OTHER)
  expect(run('26.10.0').stdout).toBe(RAN)
  expect(run('26.8.3').stdout).toBe(`other\n${RAN}`)
  expect(run('20.11.0').stdout).toBe(`other\n${RAN}`)
})

test('if the packaged Node cannot run, the launcher uses a recent system Node or gives installation advice', () => {
  packaged('26.9.0', NOT_FOR_HERE)
  expect(run('26.1.0').stdout).toBe(RAN)
  const refused = run('24.4.0')
  expect(refused.status).toBe(1)
  expect(refused.stderr).toMatch(/does not run on this machine.*Alpine.*Install Node 26 or newer/)
})

/** `program.js` writes the signals that it receives to the file `heard`. */
async function started(stderr = 'inherit'): Promise<{ launcher: ChildProcess; program: number; output: () => string }> {
  packaged('99.0.0', `#!/bin/sh\n${THIS}\n`)
  const program = `
    import { appendFileSync } from 'node:fs'
    const hear = (what) => appendFileSync(${JSON.stringify(join(root, 'heard'))}, what + ' ')
    for (const signal of ['SIGHUP', 'SIGINT']) process.on(signal, () => hear(signal))
    process.on('SIGTERM', () => { hear('SIGTERM'); process.exit(7) })
    setInterval(() => {}, 1000)
    console.log(process.pid)`
  writeFileSync(join(root, 'program.js'), program)
  const launcher = spawn(process.execPath, [join(root, 'bin.js')], { stdio: ['ignore', 'pipe', stderr] })
  const [line] = (await once(launcher.stdout, 'data')) as [Buffer]
  return { launcher, program: Number(line), output: () => readFileSync(join(root, 'heard'), 'utf8') }
}

async function ended(processId: number): Promise<void> {
  for (;;) {
    try {
      process.kill(processId, 0)
    } catch {
      return
    }
    await new Promise((wake) => setTimeout(wake, 20))
  }
}

test('SIGUSR1 opens a debugger neither in the launcher nor in the program', async () => {
  const { launcher, program, output } = await started('pipe')
  const errors = text(launcher.stderr)
  launcher.kill('SIGUSR1')
  process.kill(program, 'SIGUSR1')
  launcher.kill('SIGHUP')
  await expect.poll(output).toContain('SIGHUP')
  launcher.kill('SIGTERM')
  expect(await once(launcher, 'exit')).toEqual([7, null])
  expect(await errors).toBe('')
})

test('a signal to the launcher reaches the program, and its exit code comes back', async () => {
  const { launcher, output } = await started()
  const exit = once(launcher, 'exit')
  launcher.kill('SIGTSTP')
  for (const signal of ['SIGHUP', 'SIGINT'] as const) {
    launcher.kill(signal)
    await expect.poll(output).toContain(signal)
  }
  launcher.kill('SIGTERM')
  expect(await exit).toEqual([7, null])
  expect(output()).toBe('SIGHUP SIGINT SIGTERM ')
})

test('a program whose launcher was killed ends as on SIGTERM', async () => {
  const { launcher, program, output } = await started()
  launcher.kill('SIGKILL')
  await ended(program)
  expect(output()).toBe('SIGTERM ')
})
