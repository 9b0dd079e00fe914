import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { copyIdOf, NO_INTENT, readBootIntent } from '@warren/node-files'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { captureRun } from '../../test-support/captured-run.ts'

let directory = ''
const cookieFile = () => join(directory, '.erlang.cookie')
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'detach-'))
  const identity = { name: 'rabbit@a', role: 'disc', contacts: [{ name: 'rabbit@b', clusterPort: 1 }] }
  writeFileSync(join(directory, 'node.json'), JSON.stringify(identity))
  writeFileSync(cookieFile(), 'PRODUCTION', { mode: 0o400 })
})
afterEach(() => rmSync(directory, { recursive: true }))

const ctl = (...argv) => captureRun({ argv: ['detach_copy', ...argv], executeControl: () => expect.unreachable() })
const detach = (...argv) => ctl('--data-dir', directory, ...argv)

test('the copy gets a new cookie, from which its ids follow', async () => {
  expect((await detach('--alone', 'rabbit@b', 'rabbit@y:2')).exitCode).toBe(0)
  expect(readFileSync(cookieFile(), 'utf8')).not.toBe('PRODUCTION')
  expect(await readBootIntent(directory)).toEqual({
    isForced: true,
    forget: ['rabbit@y'],
    rename: [['rabbit@b', 'rabbit@y']],
    detach: { copyId: copyIdOf(readFileSync(cookieFile())), names: [['rabbit@b', 'rabbit@y:2']] },
  })
})

test('the names may stay', async () => {
  expect((await detach()).out).toContain('Start it as rabbit@a')
})

test.each([
  ['--data-dir is required', () => ctl()],
  ['contains no node data', () => ctl('--data-dir', join(directory, 'other'))],
  ['needs a new one', () => detach('rabbit@a')],
  ['is not a member', () => detach('rabbit@c', 'rabbit@x')],
  ['Unsupported node name', () => detach('rabbit@a', 'rabbit@x:70000')],
  ['two members would have', () => detach('rabbit@a', 'rabbit@b')],
  ['more than one pair', () => detach('rabbit@a', 'rabbit@b', 'rabbit@b', 'rabbit@a')],
  ['same cookie', () => detach('--new-cookie-file', cookieFile())],
])('bad input changes nothing: %s', async (text, run) => {
  const { exitCode, ...output } = await run()
  expect(exitCode).not.toBe(0)
  expect(JSON.stringify(output)).toContain(text)
  expect(await readBootIntent(directory)).toEqual(NO_INTENT)
})
