import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type ErlangTerm, isErlangTerms, readErlangTerm, showErlangTerm, TERM_DEPTH_MAX } from './erlang-terms.ts'

const SEED = 20_261_226

test.each<[string, ErlangTerm]>([
  ['[1_000, -5, + 7, 16#fF, 2#1_0, $a, $\\n, $ , 1.5e3, -0.25]', [1000, -5, 7, 255, 2, 97, 10, 32, 1500, -0.25]],
  ['18446744073709551615', '18446744073709551615'],
  ["[rabbit@host, 'tlsv1.2', 'it\\'s', grün, 'fun']", ['rabbit@host', 'tlsv1.2', "it's", 'grün', 'fun']],
  ['"a\\tb\\x41\\x{20AC}\\101\\^a\\s\\\\\\"\\."', 'a\tbA€A\x01 \\".'],
  ['"one " % comment\n "two % no comment"', 'one two % no comment'],
  ['[<<>>, <<"a", "b">>, <<104,105>>, <<"é"/utf8>>, <<"é">>, <<"\\303\\251">>]', ['', 'ab', 'hi', 'é', 'é', 'é']],
  ['<<16#6869:16, 16#6869:16/little-integer, 8364/utf8, <<"x">>/binary>>', 'hiih€x'],
  [
    '#{a => 1, <<"b">> => #{}}',
    {
      map: [
        ['a', 1],
        ['b', { map: [] }],
      ],
    },
  ],
  ['[a, b | [c]]', ['a', 'b', 'c']],
  ['{(1), {}}', { tuple: [1, { tuple: [] }] }],
  ['fun public_key:match/1', { tuple: ['fun', 'public_key', 'match', 1] }],
  ['[~"a\\n", ~B[a\\n], ~s/"/]', ['a\n', 'a\\n', '"']],
  ['"""\n  a "b"\n   \\n\n  """', 'a "b"\n \\n'],
  ['~b"""\n  "\\t\n  """', '"\t'],
])('parses %s', (text, term) => {
  expect(readErlangTerm(`\uFEFF${text}.\r\n%% end`)).toEqual({ ok: true, value: term })
})

test.each([
  ['[{a, 1},\n ].', 'line 2, column 2: expected a value'],
  ['[{a, 1}\r\n {b, 2}].', 'line 2, column 2: expected "," or "]"'],
  ['[{a, 1}]', 'line 1, column 9: expected ".", but the text ends'],
  ['[].\n[].', 'line 2, column 1: unexpected text after the final "."'],
  ['[\n"secret].', 'line 2, column 1: this quote is not closed'],
  ['[“a”].', 'line 1, column 2: expected a value, but found the typographic quote “'],
  ['8#9.', 'line 1, column 4: invalid number in base 8'],
  ['"\\x{110000}".', 'line 1, column 12: invalid escape sequence'],
  ['['.repeat(1e6), `line 1, column 101: terms are nested more than ${TERM_DEPTH_MAX} levels deep`],
])('a syntax error names its position (%#)', (text, error) => {
  expect(readErlangTerm(text)).toEqual({ ok: false, error })
})

test('a banner of percent signs does not make the format check backtrack', () => {
  expect(isErlangTerms(`${'%'.repeat(200)}\nheartbeat = 60`)).toBe(false)
  expect(isErlangTerms(`${'%'.repeat(200)}\n[ % apps\n {rabbit, []}].`)).toBe(true)
})

const { term } = fc.letrec<{ term: ErlangTerm }>((tie) => ({
  term: fc.oneof(
    { maxDepth: 4 },
    fc.string({ unit: 'binary' }),
    fc.maxSafeInteger(),
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
    fc.array(tie('term'), { maxLength: 4 }),
    fc.array(tie('term'), { maxLength: 4 }).map((tuple) => ({ tuple })),
    fc.array(fc.tuple(tie('term'), tie('term')), { maxLength: 3 }).map((map) => ({ map })),
  ),
}))

test('a formatted term parses to the same term', async () => {
  await fc.assert(
    fc.property(term, (value) => {
      expect(readErlangTerm(`${showErlangTerm(value)}.`)).toEqual({ ok: true, value })
    }),
    { seed: SEED, numRuns: 500 },
  )
})

test('any sequence of tokens gives a term or an error with a position', async () => {
  const tokens = `[ ] { } << >> #{ # => , | . : / - + ( ) $ \\ " ' """\n ~ ~b ~S % \n fun a utf8 little 0 8 64 99# 16# 1.0e999 x{ ^ \ud800 é`
  const token = fc.oneof(
    { arbitrary: fc.constantFrom(...tokens.split(' '), ' '), weight: 9 },
    { arbitrary: term.map(showErlangTerm), weight: 1 },
  )
  await fc.assert(
    fc.property(fc.constantFrom('', '[', '<<', '"', '#{'), fc.array(token, { maxLength: 12 }), (start, parts) => {
      const parsed = readErlangTerm(`${start}${parts.join('')}.`)
      if (!parsed.ok) expect(parsed.error).toMatch(/^line \d+, column \d+: /)
    }),
    { seed: SEED, numRuns: 5000 },
  )
})
