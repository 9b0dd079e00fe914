import { Reader } from '@warren/amqp10-codec'
import { expect, test } from 'vitest'
import { fieldList } from '../../test-support/single-node.ts'
import { described, encode, symbolMap } from '../../test-support/test-client.ts'
import { readFields } from '../frames/performatives.ts'
import { readAttach } from './attach.ts'

const FILTERS = symbolMap({
  'rabbitmq:stream-filter': 'plain',
  'rabbitmq:stream-offset-spec': described('offset', 'first'),
  other: 'plain',
})
const fieldsOf = (isReceiver, terminus) =>
  readFields(
    new Reader().reset(
      encode(['name', 0, isReceiver, null, null, described('source', terminus), described('target', terminus)]),
    ),
  )

test.each([
  [true, ['rabbitmq:stream-filter', 'rabbitmq:stream-offset-spec', 'other']],
  [false, ['rabbitmq:stream-offset-spec', 'other']],
])('with amqp_filter_set_bug=%s, the filters in effect are %j', (isPermitted, names) => {
  const { terminus } = readAttach(fieldsOf(true, fieldList({ 7: FILTERS })), 0, isPermitted)

  expect(terminus.filters.map(([key]) => key.value)).toEqual(names)
})

test("a sender's source is left as it is, and its target has none of a source's fields", () => {
  const fields = fieldsOf(false, fieldList({ 7: FILTERS, 8: described('modified', [true]) }))

  const { source, terminus } = readAttach(fields, 0, false)

  expect(source).toEqual(fields.value(5))
  expect(terminus).toMatchObject({ filters: [], failsByDefault: false })
})
