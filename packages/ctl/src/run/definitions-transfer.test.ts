import { gunzipSync } from 'node:zlib'
import { fail, ok } from '@warren/kernel'
import type { ControlRequest } from '@warren/rpc/client'
import { expect, test } from 'vitest'
import { captureRun, filesWith } from '../../test-support/captured-run.ts'

test('what the node sends in parts is one file', async () => {
  const written: string[] = []
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'export_definitions', '/tmp/d.json'],
    definitionFiles: {
      ...filesWith(() => undefined),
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

/** The documents in a request: the text itself, or the packed parts of one file. */
function documentsIn({ arguments: [text = ''] }: ControlRequest): object[] {
  if (!text.startsWith('gzip:')) return [JSON.parse(text)]
  const [, ...parts] = String(gunzipSync(Buffer.from(text.slice(5), 'base64')))
    .trimEnd()
    .split('\n')
  return parts.map((part) => JSON.parse(part))
}

async function imported(text: string | Buffer | undefined) {
  const requests: ControlRequest[] = []
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'import_definitions', 'd.json'],
    definitionFiles: filesWith(() => text),
    async executeControl({ request, onRow }) {
      requests.push(request)
      onRow(null)
      return ok(undefined)
    },
  })
  return { ...outcome, requests: requests.flatMap(documentsIn) }
}

test('a file that is too large for one request is packed in parts, in the order of import', async () => {
  const queues = Array.from({ length: 1_500 }, (_, i) => ({ name: `q${i}`, padding: 'x'.repeat(6_000) }))
  const { exitCode, out, requests } = await imported(
    JSON.stringify({ queues, vhosts: [{ name: 'v' }], rabbit_version: '4' }),
  )
  expect(exitCode).toBe(0)
  expect(out).toBe('Importing definitions in JSON from a file at "d.json" ...\nSuccessfully imported definitions.\n')
  expect(requests).toEqual([
    { rabbit_version: '4' },
    { rabbit_version: '4', vhosts: [{ name: 'v' }] },
    { rabbit_version: '4', queues: queues.slice(0, 1_000) },
    { rabbit_version: '4', queues: queues.slice(1_000) },
  ])
})

test('a file that is missing, or holds no JSON, is refused with 65', async () => {
  expect(await imported(undefined)).toMatchObject({
    exitCode: 65,
    err: expect.stringContaining('File d.json does not exist'),
  })
  expect(await imported('zz')).toMatchObject({ exitCode: 65, err: expect.stringContaining('Failed to deserialise') })
})

test.each(['utf8', 'utf16le'] as const)('a file in %s with a byte order mark is read', async (encoding) => {
  const { requests } = await imported(Buffer.from('\uFEFF{"vhosts":[{"name":"ä"}],"queues":[]}', encoding))
  expect(requests).toEqual([{ vhosts: [{ name: 'ä' }], queues: [] }])
})

test('the files of a folder are sent in one request', async () => {
  const contents: Record<string, string> = { 'd/a': '{"n":9007199254740993}', 'd/b.json': '{\n}' }
  const sent: string[] = []
  await captureRun({
    argv: ['--erlang-cookie', 'X', 'import_definitions', 'd'],
    definitionFiles: { ...filesWith((file) => contents[file]), filesIn: () => Object.keys(contents) },
    async executeControl({ request }) {
      sent.push(...request.arguments.map((text) => String(gunzipSync(Buffer.from(text.slice(5), 'base64')))))
      return ok(undefined)
    },
  })
  expect(sent).toEqual(['"d/a"\n{"n":9007199254740993}\n"d/b.json"\n{}\n'])
})

test('a single file is sent with exact numbers, and an error names it', async () => {
  const contents: Record<string, string> = { 'd/README': 'text', 'd/a': '{"n":9007199254740993}' }
  const sent: string[] = []
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'import_definitions', 'd'],
    definitionFiles: { ...filesWith((file) => contents[file]), filesIn: () => Object.keys(contents) },
    async executeControl({ request }) {
      sent.push(...request.arguments)
      return fail({ kind: 'commandFailed', exitCode: 65, text: 'Error:\nwhy' })
    },
  })
  expect(sent).toEqual(['{"n":9007199254740993}'])
  expect(outcome).toMatchObject({ exitCode: 65, err: expect.stringContaining('d/a: why') })
  expect(outcome.err).toContain('d/README is skipped')
})

test.each([
  ['{\n"queues": [],\n}', 'line 3'],
  ['\n', 'the file is empty'],
  [Buffer.from('{"name":"ä"}', 'latin1'), 'd.json: invalid UTF-8 at line 1'],
])('a migration says why %j is no JSON', async (text, cause) => {
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'migrate', 'plan', 'd.json'],
    definitionFiles: filesWith(() => text),
    executeControl: async () => ok(undefined),
  })
  expect(outcome).toMatchObject({ exitCode: 65, err: expect.stringContaining(cause) })
})
