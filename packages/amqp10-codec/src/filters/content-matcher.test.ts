import { expect, test } from 'vitest'
import { amqp10Content, amqp091Content, data, properties, table } from '../../test-support/messages.ts'
import { ContentMatcher, PUBLISHER_HEADER } from './content-matcher.ts'
import { parseJmsSelector } from './jms-selector.ts'

function read(matcher: ContentMatcher, content: Buffer): void {
  const source = Buffer.concat([Buffer.alloc(10), content])
  matcher.read(source, 10, source.length)
}

test('messages that differ only in their AMQP 1.0 properties are distinguished', () => {
  const matcher = new ContentMatcher()
  read(matcher, amqp10Content(properties({ subject: 'a' }), data()))

  read(matcher, amqp10Content(properties({ subject: 'b' }), data()))

  expect(matcher.matches(parseJmsSelector("JMSType = 'b'").value)).toBe(true)
})

test('the publisher is that of the message that was read last', () => {
  const matcher = new ContentMatcher()
  for (const id of ['one', 'two']) read(matcher, amqp091Content({ headers: table({ [PUBLISHER_HEADER]: id }) }))
  expect(matcher.isPublishedBy(Buffer.from('two'))).toBe(true)
  expect(matcher.isPublishedBy(Buffer.from('one'))).toBe(false)

  read(matcher, amqp091Content({}))
  expect(matcher.isPublishedBy(Buffer.from('two'))).toBe(false)
})
