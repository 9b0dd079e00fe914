import { expect, test } from 'vitest'
import { atom, binary, erlangList, number, showTerm, tuple } from './erlang-term.ts'

test('a short term is one line', () => {
  expect(
    showTerm(
      erlangList([
        erlangList([tuple(atom('user'), binary('guest')), tuple(atom('tags'), erlangList([atom('administrator')]))]),
      ]),
    ),
  ).toBe('[[{user,<<"guest">>},{tags,[administrator]}]]')
})

test('atoms are quoted where Erlang would not read them back', () => {
  const names = ['a', 'rabbit@a', 'rabbit@a-1', 'A', '', "it's", 'listeners.tcp']
  expect(showTerm(erlangList(names.map(atom)))).toBe("[a,rabbit@a,'rabbit@a-1','A','','it\\'s','listeners.tcp']")
})

test('what a binary cannot hold as it is is escaped', () => {
  expect(showTerm(binary('a"b\\c\nd\te'))).toBe('<<"a\\"b\\\\c\\nd\\te">>')
})

test('a long list has one compound element a line, set in under the first', () => {
  const queue = (name: string) =>
    erlangList([
      tuple(atom('name'), binary(name)),
      tuple(
        atom('arguments'),
        erlangList([
          tuple(binary('x-max-length'), atom('byte'), number(10)),
          tuple(binary('x-message-ttl'), atom('signedint'), number(60000)),
        ]),
      ),
    ])
  expect(
    showTerm(
      erlangList([
        queue('q1'),
        erlangList([tuple(atom('name'), binary('cq')), tuple(atom('arguments'), erlangList([]))]),
      ]),
    ),
  ).toBe(
    `[[{name,<<"q1">>},
  {arguments,[{<<"x-max-length">>,byte,10},
              {<<"x-message-ttl">>,signedint,60000}]}],
 [{name,<<"cq">>},{arguments,[]}]]`,
  )
})

test('where there is no room to the right of the tag the rest goes below it', () => {
  const long = binary('x'.repeat(70))
  expect(showTerm(erlangList([tuple(atom('description'), long)]))).toBe(
    `[{description,\n      <<"${'x'.repeat(70)}">>}]`,
  )
})
