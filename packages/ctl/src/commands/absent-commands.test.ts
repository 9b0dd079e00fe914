import { expect, test } from 'vitest'
import { captureRun } from '../../test-support/captured-run.ts'

async function typed(command: string) {
  return captureRun({ argv: [command, 'x'], executeControl: () => Promise.reject(new Error('nothing to ask')) })
}

test('of a command that only RabbitMQ has it is said what to do instead', async () => {
  expect(await typed('schema_info')).toEqual({
    exitCode: 64,
    out: '',
    err: "\nCommand 'schema_info' is a RabbitMQ command that Warren does not support. It is specific to the Erlang runtime, which Warren does not use.\n",
  })
})

test('one that nobody has is answered with those that there are', async () => {
  expect((await typed('xyzzy')).err).toMatch(/^\nCommand 'xyzzy' not found\. \n\nUsage\n/)
})

test('what a node does by itself is said as well', async () => {
  expect(await typed('discover_peers')).toMatchObject({ exitCode: 64, err: expect.stringContaining('automatically') })
})
