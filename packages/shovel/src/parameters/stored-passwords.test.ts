import { expect, test } from 'vitest'
import { parseBrokerAddress } from '../addresses/broker-address.ts'
import { hidePasswords, restorePasswords } from './stored-passwords.ts'

const saved = (uri: unknown, stored: unknown) => restorePasswords({ uri }, { uri: stored })

test.each([
  ['amqp://u:secret@h/v', 'amqp://u:%STORED%@h/v'],
  ['amqp:u:secret@h', 'amqp:u:%STORED%@h'],
  ['AMQP://u@home:se@cr:et$&@h:5672', 'AMQP://u@home:%STORED%@h:5672'],
  ['amqp://u:secret@/v', 'amqp://u:%STORED%@/v'],
  ['amqps://h?keyfile=/k&password=se#cret&heartbeat=5', 'amqps://h?keyfile=/k&password=%STORED%&heartbeat=5'],
  ['amqps://u:secret@h?password=secret2', 'amqps://u:%STORED%@h?password=%STORED%'],
  ['amqps://h?password=se@cret', 'amqps://h?password=%STORED%'],
  ['amqp://u:1234/secret@h', '%STORED%-URI-1'],
  ['amqp://u:p@secret/word@h', '%STORED%-URI-1'],
  ['amqps://h:5671?password=se@cret', '%STORED%-URI-1'],
  ['amqp://u@h:5672/v', 'amqp://u@h:5672/v'],
  ['amqp://[::1]:5672/v', 'amqp://[::1]:5672/v'],
  ['amqp://', 'amqp://'],
])('%s is shown as %s, and saving that keeps it', (uri, shown) => {
  expect(hidePasswords({ uri, queue: 'q' })).toEqual({ uri: shown, queue: 'q' })
  expect(saved(shown, uri)).toEqual({ ok: true, value: { uri } })
})

test('a placeholder that was not replaced cannot be stored', () => {
  for (const uri of ['amqp://u:%STORED%@h', 'amqps://h?password=%STORED%', '%STORED%-URI-1'])
    expect(parseBrokerAddress(uri).ok, uri).toBe(false)
})

test('each address of a list keeps its own password when the list changes', () => {
  const stored = ['amqp://u:one@a', 'amqp://u:two@a', 'amqp://u:three@b', 'amqp://u:1/four@c']
  expect(saved(hidePasswords({ uri: stored }).uri, stored).value.uri).toEqual(stored)
  expect(saved(['%STORED%-URI-4', 'amqp://n:new@d', 'amqp://u:%STORED%@b/v'], stored).value.uri).toEqual([
    stored[3],
    'amqp://n:new@d',
    'amqp://u:three@b/v',
  ])
})

const STORED_URI = 'amqps://u:se$&cret@h/v?password=key'

test.each([
  ['amqps://u:%STORED%@H:5671/w?heartbeat=5&password=%STORED%', 'amqps://u:se$&cret@H:5671/w?heartbeat=5&password=key'],
  ['amqps://u:new@h/v?password=%STORED%&verify=verify_peer', 'amqps://u:new@h/v?password=key&verify=verify_peer'],
])('%s keeps the stored passwords', (given, uri) => {
  expect(saved(given, STORED_URI)).toEqual({ ok: true, value: { uri } })
})

test.each([
  'amqps://u:%STORED%@other/v',
  'amqps://u:%STORED%@h:5670/v',
  'amqps://other:%STORED%@h/v',
  'amqp://u:%STORED%@h:5671/v',
  'amqps://u:%STORED%@h/v?verify=verify_none',
  'amqps://u:%STORED%@h/v?server_name_indication=other',
  'amqps://u:%STORED%@h@other/v',
  'amqps://u:new@other/v?password=%STORED%',
  'amqps://u:%STORED%@h/%STORED%',
  'amqps://u:new@h/v?container_id=%STORED%',
  'amqps://u:new@h/v&password=%STORED%',
  'amqps://u:new@h/v?container_id=a?password=%STORED%',
])('%s asks for the password', (given) => {
  expect(saved(given, STORED_URI).error).toEqual({ field: 'uri', text: expect.stringContaining('with the password') })
})

test('a placeholder is not taken from another key, or from a parameter that no longer exists', () => {
  const value = { 'dest-uri': 'amqp://u:%STORED%@h' }
  expect(restorePasswords(value, { 'src-uri': 'amqp://u:secret@h' }).ok).toBe(false)
  expect(restorePasswords(value, undefined).ok).toBe(false)
})

test('another mistake in the address is reported as itself', () => {
  expect(saved('amqps://u:%STORED%@h/a/b', STORED_URI).error.text).toContain('%2F')
})
