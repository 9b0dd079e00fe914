import { ok } from '@warren/kernel'
import type { ControlRequest } from '@warren/rpc/client'
import { expect, test } from 'vitest'
import { captureRun } from '../../test-support/captured-run.ts'

test('what the node sends in parts is one file', async () => {
  const written: string[] = []
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'export_definitions', '/tmp/d.json'],
    definitionFiles: {
      hasFolder: () => true,
      read: () => undefined,
      write: (file, text) => void written.push(file, text),
    },
    async executeControl({ onRow }) {
      for (const row of [null, { part: '{"queues":' }, { part: '[]}' }]) onRow(row)
      return ok(undefined)
    },
  })
  expect(written).toEqual(['/tmp/d.json', '{"queues":[]}'])
  expect(outcome).toEqual({
    exitCode: 0,
    err: '',
    out: 'Exporting definitions in JSON to a file at "/tmp/d.json" ...\n',
  })
})

async function imported(text: string | undefined) {
  const requests: ControlRequest[] = []
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'import_definitions', 'd.json'],
    definitionFiles: { hasFolder: () => true, read: () => text, write: () => undefined },
    async executeControl({ request, onRow }) {
      requests.push(request)
      onRow(null)
      return ok(undefined)
    },
  })
  return { ...outcome, requests: requests.map((request) => JSON.parse(request.arguments[0] ?? '') as object) }
}

test('a file is sent in parts, what is needed first at first', async () => {
  const queues = Array.from({ length: 1_500 }, (_, i) => ({ name: `q${i}` }))
  const { exitCode, out, requests } = await imported(
    JSON.stringify({ queues, vhosts: [{ name: 'v' }], rabbit_version: '4' }),
  )
  expect(exitCode).toBe(0)
  expect(out).toBe('Importing definitions in JSON from a file at "d.json" ...\nSuccessfully imported definitions.\n')
  expect(requests).toEqual([
    { vhosts: [{ name: 'v' }] },
    { queues: queues.slice(0, 1_000) },
    { queues: queues.slice(1_000) },
  ])
})

test('a file that is missing, or holds no JSON, is refused with 65', async () => {
  expect(await imported(undefined)).toMatchObject({
    exitCode: 65,
    err: expect.stringContaining('File d.json does not exist'),
  })
  expect(await imported('zz')).toMatchObject({ exitCode: 65, err: expect.stringContaining('Failed to deserialise') })
})

test('a byte order mark is passed over', async () => {
  expect((await imported('\uFEFF{"vhosts":[{"name":"v"}]}')).requests).toEqual([{ vhosts: [{ name: 'v' }] }])
})

test.each([
  ['{\n"queues": [],\n}', 'line 3'],
  ['\n', 'the file is empty'],
  [Buffer.from('\uFEFF{}', 'utf16le').toString(), 'save it as UTF-8'],
])('a migration says why %j is no JSON', async (text, cause) => {
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'migrate', 'plan', 'd.json'],
    definitionFiles: { hasFolder: () => true, read: () => text, write: () => undefined },
    executeControl: async () => ok(undefined),
  })
  expect(outcome).toMatchObject({ exitCode: 65, err: expect.stringContaining(cause) })
})
