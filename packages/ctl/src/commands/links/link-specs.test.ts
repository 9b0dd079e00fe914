import { ok } from '@warren/kernel'
import type { ControlRequest, Json } from '@warren/rpc/client'
import { expect, test } from 'vitest'
import { captureRun, filesWith } from '../../../test-support/captured-run.ts'

async function migrate(args: readonly string[], value: Json, file?: string, answer?: string) {
  const requests: ControlRequest[] = []
  const outcome = await captureRun({
    argv: ['--erlang-cookie', 'X', 'migrate', ...args],
    password: { readLine: async () => 'typed in', ...(answer !== undefined && { readAnswer: async () => answer }) },
    definitionFiles: filesWith(() => file),
    async executeControl({ request, onRow }) {
      requests.push(request)
      onRow(null)
      return ok(value)
    },
  })
  return { ...outcome, requests }
}

test.each([
  ['start', '--output=warren'],
  ['config', '--dry-run'],
])('migrate %s refuses %s, which belongs to another step', async (step, option) => {
  const { exitCode, requests, err } = await migrate([step, 'x', option], {})
  expect({ exitCode, requests }).toEqual({ exitCode: 64, requests: [] })
  expect(err).toContain(`does not apply to migrate ${step}`)
})

const TOTALS = { carried_here: 1200, carried_there: 0, under_way: 3, twice: 0, messages_here: 5, messages_there: 0 }
const PROOF = { from: 'http://old', goal: 'here', since: 0, left: [], missing: [], unknown: [], queues: [] }

test('a proof says what was carried, and its exit code whether something is missing or cannot be told', async () => {
  const proof = { ...PROOF, not_moved: 40, totals: { ...TOTALS, sought: 16, found: 12 } }
  const good = await migrate(['verify'], proof)
  expect(good.exitCode).toBe(0)
  expect(good.out).toMatch(
    /Moved to Warren: +1,200 messages\n[\s\S]*Not moved yet: +40,[\s\S]*12 of 16 are[\s\S]*\nNothing is missing/,
  )
  const bad = await migrate(['verify'], { ...proof, missing: ['queue "q": 2 of 7'] })
  expect([bad.exitCode, bad.out.includes('Nothing is missing')]).toEqual([65, false])
  expect(bad.out).toContain('Missing:\n  queue "q": 2 of 7\n')
  expect((await migrate(['verify'], { ...proof, unknown: ['what came here'] })).exitCode).toBe(69)
})

test('the password comes from a file or a prompt when the address has none', async () => {
  const sent = async (args: readonly string[], file?: string) =>
    (await migrate(['start', ...args], {}, file)).requests[0]
  expect((await sent(['http://mover@old']))?.arguments).toEqual(['start', 'http://mover:typed%20in@old'])
  const fromFile = await sent(['http://mover@old', '--password-file', 'p'], '\uFEFFa/b@ c\r\n')
  expect(fromFile?.arguments).toEqual(['start', 'http://mover:a%2Fb%40%20c@old'])
  expect(fromFile?.options).not.toHaveProperty('password-file')
  for (const file of [undefined, '', 'one\ntwo\n', 'p\0w\0'])
    expect(await sent(['http://mover@old', '--password-file', 'p'], file)).toBeUndefined()
  expect(await sent(['http://mover:given@old', '--password-file', 'p'], 'other')).toBeUndefined()
})

test('a file in the place of an address is read where ctl runs, and an address never is', async () => {
  const plan = { version: '4.2.0', cluster: '', from: 'a file', kinds: [], differences: [], obstacles: [] }
  const planned = await migrate(['plan', 'd.json'], { plan, defined: null }, '{"queues":[]}')
  expect(planned.requests).toMatchObject([{ arguments: ['plan'], options: { definitions: '{"queues":[]}' } }])
  expect(planned.out).toContain('Definitions of RabbitMQ 4.2.0\n')
  const address = 'http://mover:p@old:15672'
  expect((await migrate(['plan', address], { plan })).requests).toMatchObject([{ arguments: ['plan', address] }])
  const missing = await migrate(['start', 'old-1'], {})
  expect(missing).toMatchObject({
    exitCode: 65,
    requests: [],
    err: expect.stringContaining('http://USER:PASSWORD@HOST'),
  })
})

const ADDRESS = 'http://admin:p@old'
const PLAN = { version: '4.2.5', cluster: 'old', kinds: [{ what: 'classic queues', count: 2, messages: 6110 }] }

test.each([
  [[ADDRESS], 'y', ['plan', 'start']],
  [[ADDRESS], ' Yes', ['plan', 'start']],
  [[ADDRESS], '', ['plan']],
  [[ADDRESS], 'no', ['plan']],
  [[ADDRESS, '--yes'], 'no', ['start']],
  [[], 'no', ['start']],
  [[ADDRESS], undefined, ['start']],
])('start %j with the answer %j on a terminal sends %j', async (args, answer, steps) => {
  const { requests, err, exitCode } = await migrate(['start', ...args], { plan: PLAN }, undefined, answer)
  expect(requests.map((request) => request.arguments[0])).toEqual(steps)
  expect(requests.at(-1)?.options).not.toHaveProperty('yes')
  expect(/6110.*Start the migration\? /s.test(err), 'the plan precedes the question').toBe(steps.includes('plan'))
  expect(exitCode).toBe(steps.includes('start') ? 0 : 69)
})

test('start asks nothing if the plan has obstacles', async () => {
  const { requests, out, exitCode } = await migrate(
    ['start', ADDRESS],
    { plan: { ...PLAN, obstacles: ['x'] } },
    undefined,
    'y',
  )
  expect(requests).toHaveLength(1)
  expect(out).toContain('Fix these problems first')
  expect(exitCode).toBe(69)
})

test('start names the subscribers with temporary queues, and the order in which to move them', async () => {
  const subscribers = [
    { broker: 'rabbitmq', vhost: '/', exchange: 'prices', queues: 2, clients: ['app from 10.0.0.3'] },
  ]
  const plan = { ...PLAN, temporary_subscribers: subscribers }
  const { out } = await migrate(['start', ADDRESS], { plan, queues: 2, goal: 'here' })
  expect(out).toContain('exchange prices (vhost /) on RabbitMQ: app from 10.0.0.3')
  expect(out).toContain('stop its publishers, move its subscribers to Warren')
  expect(out).not.toContain('in any order')
})
