import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { captureRun } from '../test-support/captured-run.ts'

/** Whom `ctl` asks on the host `hare`, where `running` are nodes; `--erlang-cookie` and `-q` only keep the output short. */
async function asked(running: readonly string[], ...argv: readonly string[]) {
  let node: string | undefined
  const { exitCode, err } = await captureRun({
    argv: ['-q', '--erlang-cookie', 'X', ...argv],
    localNodes: async () => running,
    async findNode(name) {
      node = name
      return ok({ name, host: 'hare', port: 25672, tlsHost: 'hare', source: 'registry' })
    },
    executeControl: async () => ok(undefined),
  })
  return { node, exitCode, err }
}

test('without -n the only node of the machine is meant', async () => {
  expect((await asked(['bunny@localhost'], 'list_users')).node).toBe('bunny@localhost')
  expect((await asked([], 'list_users')).node).toBe('rabbit@hare')
  expect((await asked(['bunny@localhost'], 'list_users', '-n', 'rabbit')).node).toBe('rabbit@hare')
  const two = ['bunny@localhost', 'bunny2@localhost']
  expect((await asked(two, 'list_users', '-n', 'bunny')).node).toBe('bunny@localhost')
  expect((await asked([...two, 'bunny@hare'], 'list_users', '-n', 'bunny')).node).toBe('bunny@hare')
  expect((await asked(two, 'list_users', '-n', 'bunny@hare')).node).toBe('bunny@hare')
})

test('of several it is the one with the usual name; else they are listed', async () => {
  expect((await asked(['bunny@localhost', 'rabbit@hare'], 'list_users')).node).toBe('rabbit@hare')
  expect(await asked(['rabbit1@localhost', 'rabbit2@localhost'], 'list_users')).toEqual({
    node: undefined,
    exitCode: 64,
    err: 'Error: 2 nodes are running on this machine. Select one with -n:\n  ctl -n rabbit1@localhost list_users\n  ctl -n rabbit2@localhost list_users\n',
  })
})

test('a command for a node that is down is never given to another one', async () => {
  expect((await asked(['bunny@localhost'], 'force_boot')).node).toBe('rabbit@hare')
})
