/**
 * Lets a form edit the addresses of a shovel or upstream without receiving their passwords. A placeholder stands for each
 * password, and is replaced again when the form is saved.
 */
import { fail, ok, type Result } from '@warren/kernel'
import type { Json, Problem } from '@warren/model'
import {
  addressProblem,
  type BrokerAddress,
  hasAmbiguousPassword,
  parseBrokerAddress,
} from '../addresses/broker-address.ts'
import { isObject, type JsonObject } from './field-rules.ts'

/** An invalid percent escape, so it is never a real password, and a node that does not replace it refuses the address. */
export const STORED = '%STORED%'

const ADDRESS_KEYS = ['uri', 'src-uri', 'dest-uri']
/** The groups are the text before the password, and the password. */
const USER_PASSWORD = /^([^:]*:(?:\/\/)?[^:/?#]*:)([^/?#]*)(?=@)/
const ENTER_AGAIN = `Replace ${STORED} with the password. A stored password is kept only for the same host, port, user and TLS verification.`

/** `value` is any runtime parameter. */
export function hidePasswords(value: Json): Json {
  if (!isObject(value)) return value
  return {
    ...value,
    ...Object.fromEntries(addressFields(value).map(([key, texts]) => [key, shapedAs(value[key], texts.map(hidden))])),
  }
}

/** Replaces the placeholders in `value` with the passwords of the `stored` parameter. */
export function restorePasswords(value: Json, stored: Json | undefined): Result<Json, Problem> {
  if (!isObject(value)) return ok(value)
  const storedFields = new Map(isObject(stored) ? addressFields(stored) : [])
  const restored = { ...value }
  for (const [field, texts] of addressFields(value)) {
    const addresses: string[] = []
    for (const [index, text] of texts.entries()) {
      const address = restoredAddress(text, index, storedFields.get(field) ?? [])
      if (!address.ok) return fail({ field, text: address.error })
      addresses.push(address.value)
    }
    restored[field] = shapedAs(value[field], addresses)
  }
  return ok(restored)
}

/** If the end of the password is unknown, only the position in the list identifies the address. */
function hidden(text: string, index: number): string {
  if (hasAmbiguousPassword(text)) return `${STORED}-URI-${index + 1}`
  return mapPasswords(text, () => STORED)
}

function restoredAddress(text: string, index: number, stored: readonly string[]): Result<string, string> {
  if (!text.includes(STORED)) return ok(text)

  // Two addresses may differ only in their passwords, so the one at the same position comes first.
  const unchanged = stored.filter((one, at) => hidden(one, at) === text)
  const same = unchanged.find((one) => one === stored[index]) ?? unchanged[0]
  if (same !== undefined) return ok(same)
  if (text.startsWith(STORED)) return fail('Enter the whole URI again, with its password.')

  const problem = addressProblem(text.replaceAll(STORED, 'x'))
  if (problem !== undefined) return fail(problem)
  for (const source of stored.filter((one) => !hasAmbiguousPassword(one))) {
    const candidate = withPasswordsOf(source, text)
    if (!candidate.includes(STORED) && isSameLogin(source, candidate)) return ok(candidate)
  }
  return fail(ENTER_AGAIN)
}

/** A placeholder is replaced only in the place of its password, where it is hidden again and sent nowhere else. */
function withPasswordsOf(source: string, text: string): string {
  const passwords = new Map<string | undefined, string>()
  mapPasswords(source, (password, option) => {
    passwords.set(option, password)
    return password
  })
  return mapPasswords(text, (password, option) => (password === STORED ? (passwords.get(option) ?? STORED) : password))
}

/** Replaces the user's password, for which `option` is undefined, and those in the query, such as a TLS key's. */
function mapPasswords(text: string, replace: (password: string, option?: string) => string): string {
  const [address = '', query] = text.split(/\?(.*)/s)
  const replaced = address.replace(USER_PASSWORD, (_, before: string, password: string) => before + replace(password))
  if (query === undefined) return replaced
  const options = query.split('&').map((pair) => {
    const [name = '', value = ''] = pair.split(/=(.*)/s)
    return value !== '' && /password/i.test(name) ? `${name}=${replace(value, name)}` : pair
  })
  return `${replaced}?${options.join('&')}`
}

/** Whether the second address logs in to the same server as the same user, and verifies that server at least as well. */
function isSameLogin(storedText: string, givenText: string): boolean {
  const [stored, given] = [parseBrokerAddress(storedText), parseBrokerAddress(givenText)]
  if (!stored.ok || !given.ok) return false
  const loginOf = ({ host, port, user, tls }: BrokerAddress): string =>
    JSON.stringify([host?.toLowerCase(), port, user, tls && { serverName: tls.serverName }])
  const verifies = given.value.tls?.verifies
  return (
    loginOf(stored.value) === loginOf(given.value) && (verifies === true || verifies === stored.value.tls?.verifies)
  )
}

/** Omits a field that is not a text or a list of texts. Validation refuses it. */
function addressFields(value: JsonObject): readonly (readonly [key: string, texts: readonly string[]])[] {
  return ADDRESS_KEYS.flatMap((key) => {
    const field = value[key]
    const texts: readonly unknown[] = Array.isArray(field) ? field : [field]
    return texts.every((text) => typeof text === 'string') ? [[key, texts] as const] : []
  })
}

function shapedAs(field: Json | undefined, texts: readonly string[]): Json {
  return Array.isArray(field) ? texts : (texts[0] ?? '')
}
