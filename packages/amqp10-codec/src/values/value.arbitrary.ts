/** Random AMQP 1.0 values for property tests. */
import * as fc from 'fast-check'
import type { Value } from './value.ts'

const exact = (value: bigint) => (Number.isSafeInteger(Number(value)) ? Number(value) : value)
const typed = (type: string, value: fc.Arbitrary<unknown>) => value.map((item) => ({ type, value: item }) as Value)
const bytes = (minLength: number, maxLength: number) =>
  fc.uint8Array({ minLength, maxLength }).map((item) => Buffer.from(item))
const between = (min: number, max: number) => fc.integer({ min, max })

const SIMPLE_TYPES = [
  typed('boolean', fc.boolean()),
  typed('ubyte', between(0, 255)),
  typed('ushort', between(0, 65535)),
  typed('uint', between(0, 2 ** 32 - 1)),
  typed('ulong', fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(exact)),
  typed('byte', between(-128, 127)),
  typed('short', between(-32768, 32767)),
  typed('int', between(-(2 ** 31), 2 ** 31 - 1)),
  typed('long', fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(exact)),
  typed('float', fc.float({ noNaN: true })),
  typed('double', fc.double({ noNaN: true })),
  typed('char', between(0, 0x10ffff)),
  typed('timestamp', between(-1e12, 1e13)),
  typed('uuid', bytes(16, 16)),
  typed('decimal32', bytes(4, 4)),
  typed('decimal64', bytes(8, 8)),
  typed('decimal128', bytes(16, 16)),
  typed('binary', fc.oneof(bytes(0, 8), bytes(250, 260))),
  typed('string', fc.string({ unit: 'grapheme' })),
  typed('symbol', fc.string()),
]

export const SIMPLE_VALUE: fc.Arbitrary<Value> = fc.oneof(fc.constant<Value>({ type: 'null' }), ...SIMPLE_TYPES)

export const VALUE: fc.Arbitrary<Value> = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    SIMPLE_VALUE,
    typed('list', fc.array(tie('value'), { maxLength: 4 })),
    typed('map', fc.array(fc.tuple(SIMPLE_VALUE, tie('value')), { maxLength: 4 })),
    typed('array', fc.oneof(...SIMPLE_TYPES.map((element) => fc.array(element, { minLength: 1, maxLength: 3 })))),
    fc.record({
      type: fc.constant('described' as const),
      descriptor: typed('ulong', between(1, 1000)),
      value: SIMPLE_VALUE,
    }),
  ),
})).value
