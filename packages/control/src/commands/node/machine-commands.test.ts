import { afterEach, expect, test, vi } from 'vitest'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

afterEach(() => vi.unstubAllEnvs())

async function lines(command: string, ...args: string[]): Promise<unknown> {
  const { reply } = await run(new FakeNode(), command, args)
  return reply.kind === 'ok' ? Reflect.get(Object(reply.value), 'lines') : reply.exitCode
}

test('variables of the configuration are shown without secrets', async () => {
  vi.stubEnv('WARREN_TEST_PLACE', 'here')
  vi.stubEnv('RABBITMQ_TEST_PASSWORD', 'hush')
  vi.stubEnv('WARREN_ERLANG_COOKIE', 'hush')
  vi.stubEnv('RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS', '-setcookie hush')
  vi.stubEnv('WARREN_TEST_URL', 'https://ann:hush@collector')
  const shown = String(await lines('os_env'))
  expect(shown).toContain('WARREN_TEST_PLACE=here')
  expect(shown).not.toContain('hush')
})

test('a name is resolved as the node does', async () => {
  expect(await lines('resolve_hostname', 'localhost')).toEqual(['127.0.0.1'])
  expect(await lines('tls_versions')).toEqual(['tlsv1.3', 'tlsv1.2'])
})

test('the command line is shown without secrets', async () => {
  const { argv } = process
  process.argv = ['node', 'warren', '--cookie=hush', '--name', 'a', '--cookie', '-hush', 'http://ann:hush@b']
  const shown = await lines('command_line_arguments').finally(() => {
    process.argv = argv
  })
  expect(shown).toEqual(['--cookie=...', '--name', 'a', '--cookie', '...', 'http://ann:...@b'])
})
