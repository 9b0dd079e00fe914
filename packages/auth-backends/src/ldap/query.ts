/** Evaluates the queries of RabbitMQ's LDAP plugin, which are Erlang terms: `{in_group, "cn=brokers,..."}`, `{'or', [...]}`. */

import type { ErlangTerm } from '@warren/config'
import { compilePattern } from '@warren/model'
import { fill, fillEntry, fillExpression, type Variables } from './pattern.ts'

export type SearchScope = 'sub' | 'one'

/**
 * The searches that queries need. Each returns undefined for a referral to another server. `has` and `find` also do so
 * if their base entry does not exist.
 */
export interface Directory {
  /** Whether the entry exists and, if an attribute is named, has that value. */
  has(entry: string, attribute?: string, value?: string): Promise<boolean | undefined>
  /** The DNs of the entries below `base` that have that value. */
  find(base: string, scope: SearchScope, attribute: string, value: string): Promise<readonly string[] | undefined>
  attribute(entry: string, name: string): Promise<readonly string[] | undefined>
}

interface QueryContext {
  readonly variables: Variables
  readonly groupBase: string
  readonly directory: Directory
}

/** Undefined: the query needs an entry that is missing or on another server. That refuses access, even when negated. */
type Verdict = boolean | undefined

const GROUPS_MAX = 1_000
const SEARCH_SCOPES = new Map<string, SearchScope>([
  ['subtree', 'sub'],
  ['singlelevel', 'one'],
  ['single_level', 'one'],
  ['onelevel', 'one'],
  ['one_level', 'one'],
])

/** Rejects if the query is malformed or the server does not respond. */
export async function evaluate(query: ErlangTerm | undefined, context: QueryContext): Promise<Verdict> {
  const { directory, variables } = context
  const [name, first, second, third] = tupleOf(query)
  switch (name) {
    case 'constant':
      return first === 'true'
    case 'not': {
      const verdict = await evaluate(first, context)
      return verdict === undefined ? undefined : !verdict
    }
    case 'and':
      return combine(listOf(first), false, context)
    case 'or':
      return combine(listOf(first), true, context)
    case 'for': {
      const choices = listOf(first).map(tupleOf)
      const choice = choices.find(([variable, value]) => variables[textOf(variable)] === textOf(value))
      return choice === undefined ? undefined : evaluate(choice[2], context)
    }
    case 'exists':
      return directory.has(entryOf(first, context))
    case 'in_group':
      return directory.has(entryOf(first, context), textOf(second ?? 'member'), variables['user_dn'] ?? '')
    case 'in_group_nested':
      return isInNestedGroup(entryOf(first, context), textOf(second ?? 'member'), searchScopeOf(third), context)
    case 'equals': {
      const [left, right] = [await stringsOf(first, context), await stringsOf(second, context)]
      if (left === undefined || right === undefined) return undefined
      return left.some((value) => right.includes(value))
    }
    case 'match': {
      const [texts, patterns] = [await stringsOf(first, context), await stringsOf(second, context, fillExpression)]
      if (texts === undefined || patterns === undefined) return undefined
      return patterns.some((pattern) => texts.some((text) => matches(pattern, text)))
    }
    default:
      throw new Error(`unknown LDAP query ${String(name)}`)
  }
}

/** `decisive` is the verdict of a subquery that ends the evaluation: false for `and`, true for `or`. */
async function combine(queries: readonly ErlangTerm[], decisive: boolean, context: QueryContext): Promise<Verdict> {
  let result: Verdict = !decisive
  for (const query of queries) {
    const verdict = await evaluate(query, context)
    if (verdict === decisive) return decisive
    if (verdict === undefined) result = undefined
  }
  return result
}

async function isInNestedGroup(
  group: string,
  attribute: string,
  scope: SearchScope,
  { directory, variables, groupBase }: QueryContext,
): Promise<Verdict> {
  const members = new Set([variables['user_dn'] ?? ''])
  for (const member of members) {
    const parents = await directory.find(groupBase, scope, attribute, member)
    if (parents?.some((parent) => parent.toLowerCase() === group.toLowerCase())) return true
    if (parents === undefined || members.size > GROUPS_MAX) return undefined
    for (const parent of parents) members.add(parent)
  }
  return false
}

function searchScopeOf(term: ErlangTerm | undefined): SearchScope {
  const scope = SEARCH_SCOPES.get(textOf(term ?? 'subtree'))
  if (scope === undefined) throw new Error(`unknown scope ${textOf(term)} in in_group_nested`)
  return scope
}

async function stringsOf(
  query: ErlangTerm | undefined,
  context: QueryContext,
  fillText = fill,
): Promise<readonly string[] | undefined> {
  if (typeof query === 'string') return [fillText(query, context.variables)]
  const [name, first, second] = tupleOf(query)
  if (name === 'string') return [fillText(textOf(first), context.variables)]
  if (name !== 'attribute') throw new Error(`unknown LDAP string query ${String(name)}`)
  return context.directory.attribute(entryOf(first, context), textOf(second))
}

function matches(pattern: string, text: string): boolean {
  const compiled = compilePattern(pattern)
  if (!compiled.ok) throw new Error(`invalid regular expression in an LDAP query: ${compiled.error.reason}`)
  return compiled.value.matches(text)
}

function entryOf(term: ErlangTerm | undefined, { variables }: QueryContext): string {
  return fillEntry(textOf(term), variables)
}

function textOf(term: ErlangTerm | undefined): string {
  if (typeof term === 'string' || typeof term === 'number') return String(term)
  throw new Error('malformed LDAP query: expected a string')
}

function listOf(term: ErlangTerm | undefined): readonly ErlangTerm[] {
  if (Array.isArray(term)) return term
  throw new Error('malformed LDAP query: expected a list')
}

export function tupleOf(term: ErlangTerm | undefined): readonly ErlangTerm[] {
  if (typeof term === 'object' && 'tuple' in term) return term.tuple
  throw new Error('malformed LDAP query: expected a tuple')
}
