import { expect, test } from 'vitest'
import { redact } from './redact.ts'

test.each([
  ['cannot reach http://admin:hush@old:15672/api', 'cannot reach http://admin:...@old:15672/api'],
  ['amqp://a:hu@s/h@one,amqps://:hush@two', 'amqp://a:...@one,amqps://:...@two'],
  ['{"src-uri":"amqp://a:hush@one?password=hush&verify=x"}', '{"src-uri":"amqp://a:...@one?password=...&verify=x"}'],
  ['/api/definitions?download=a&auth=aHVzaA==', '/api/definitions?download=a&auth=...'],
])('credentials are removed from %s', (text, expected) => {
  expect(redact(text)).toBe(expected)
})

test.each(['http://host:15672/api/nodes/rabbit@host', 'amqp://ann@host:5672', '127.0.0.1:1 -> rabbit@host'])(
  '%s is left unchanged',
  (text) => expect(redact(text)).toBe(text),
)
