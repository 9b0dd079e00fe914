import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { ctlWords, curlLine, hasCredentials, shellLine } from './shell.ts'

test('quotes in a name are escaped for the shell', () => {
  expect(shellLine(['ctl', 'delete_queue', "it's $HOME; rm"])).toBe(`ctl delete_queue 'it'\\''s $HOME; rm'`)
  expect(shellLine([''])).toBe("''")
})

test('a request that sets a password is not offered as a curl line', () => {
  const request = { method: 'PUT', path: 'api/users/anna' } as const
  expect(hasCredentials({ ...request, body: { password: 'secret' } })).toBe(true)
  expect(hasCredentials({ ...request, body: { password_hash: 'hash' } })).toBe(true)
  expect(hasCredentials(request)).toBe(false)
  expect(
    curlLine({ ...request, body: { tags: 'management' } }, { base: 'http://127.0.0.1:15672/', user: 'guest' }),
  ).toBe(`curl -u guest -X PUT http://127.0.0.1:15672/api/users/anna -d '{"tags":"management"}'`)
})

test('a command takes the passwords of URIs from variables, and does not run without them', () => {
  const value = (first: string, second: string) =>
    JSON.stringify({ a: `amqp://u:${first}@a`, b: `amqps://u:${second}@b/v` })
  const line = shellLine(['printf', '%s', value("secret'@secret", 'secret')])
  const run = (env: Record<string, string>) =>
    execFileSync('/bin/sh', ['-c', line], { env, encoding: 'utf8', stdio: 'pipe' })
  expect(line).not.toContain('secret')
  expect(run({ URI_PASSWORD_1: 'one', URI_PASSWORD_2: 'two' })).toBe(value('one', 'two'))
  expect(() => run({ URI_PASSWORD_1: 'one' })).toThrow('URI_PASSWORD_2')
})

test('a name that starts with a dash is not read as an option', () => {
  expect(
    ctlWords('change_queue', ['--help'], { vhost: '-v', name: '-n', forget: true, type: undefined }).join(' '),
  ).toBe('change_queue --vhost=-v --name=-n --forget -- --help')
})

test.each([
  ['amqp:u:secret@h', 'amqp:u:...@h'],
  ['AMQP://u@home:secret@h/a', 'AMQP://u@home:...@h/a'],
  ['amqps://h?password=secret&heartbeat=5', 'amqps://h?password=...&heartbeat=5'],
  ['amqps://h?password=p@secret', 'amqps://h?password=...'],
  ['amqps://u:p@h?password=secret', 'amqps://u:...@h?password=...'],
  ['amqp://u:p@"secret@h:5672/team%40shop', 'amqp://u:...@h:5672/team%40shop'],
  ['amqp://h/team@shop', 'amqp://h/team@shop'],
  ['amqp://[::1]:5672/shop', 'amqp://[::1]:5672/shop'],
])('only the passwords of %s are replaced in a command', (uri, shown) => {
  const expected = JSON.stringify({ uri: shown })
  const line = shellLine([JSON.stringify({ uri })])

  expect(line.replace(/'"\$\{URI_PASSWORD_\d:\?\}"'/g, '...')).toBe(`'${expected}'`)
})

test.each([
  'amqp://u:p@ss/word@h',
  'amqp://u:1234/secret@h',
  'amqp://u:1234?a=secret@h',
  'amqp://u:a/b?c@h',
  'amqp://u:secret?password=a@h',
  `amqp://u:'p"#secret@h`,
  'amqp://u:p@h?password=p@secret',
  'amqp://h:5672/team@shop',
  '%STORED%-URI-2',
])('the ambiguous URI %s is replaced as a whole in a command', (uri) => {
  const value = { uri, other: 'amqp://u:secret@b' }

  expect(shellLine([JSON.stringify(value)])).toBe(
    `'{"uri":"'"\${URI_1:?}"'","other":"amqp://u:'"\${URI_PASSWORD_2:?}"'@b"}'`,
  )
})
