/** The shared secret of a cluster, kept where RabbitMQ keeps it. */
import { randomInt } from 'node:crypto'
import { closeSync, fstatSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'

const COOKIE_BYTES_MAX = 255
const NEW_COOKIE_LETTERS = 20
const OTHERS = 0o077

/** The secret in `file`; a random one is written there when the file is absent. Fails with a sentence for the operator. */
export function readOrCreateCookie(file: string): Result<Buffer, string> {
  const found = readCookie(file)
  if (found !== undefined) return found
  const written = writeCookie(file, newCookie())
  return written.ok ? (readCookie(file) ?? fail(`Cookie file ${file} has disappeared`)) : written
}

interface GivenCookie {
  readonly cookie: string
  readonly file: string
  /** By the operator: then it counts more, when it is there. */
  readonly isFileNamed: boolean
}

/**
 * The secret that the environment has. It is written into the file for ctl when that is absent; `tell` hears why ctl needs the variable
 * too.
 */
export function useCookie(given: GivenCookie, tell: (text: string) => void): Result<Buffer, string> {
  const { file, isFileNamed } = given
  const cookie = checkCookie('RABBITMQ_ERLANG_COOKIE', given.cookie.trim())
  if (!cookie.ok) return cookie
  const found = readCookie(file)
  if (found !== undefined && isFileNamed) return found
  const kept = found ?? writeCookie(file, cookie.value.toString())
  if (!kept.ok) tell(kept.error)
  else if (kept.value !== undefined && !cookie.value.equals(kept.value)) tell(`Cookie file ${file} has another cookie`)
  return cookie
}

function writeCookie(file: string, cookie: string): Result<undefined, string> {
  try {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, cookie, { mode: 0o400, flag: 'wx', flush: true })
  } catch (error) {
    // Another node of this machine may have been faster; then its cookie counts.
    if (errorCode(error) !== 'EEXIST') return fail(`Cookie file ${file} cannot be written: ${errorMessage(error)}`)
  }
  return ok(undefined)
}

/** Undefined when there is no such file. */
function readCookie(file: string): Result<Buffer, string> | undefined {
  let descriptor: number
  try {
    descriptor = openSync(file, 'r')
  } catch (error) {
    return errorCode(error) === 'ENOENT'
      ? undefined
      : fail(`Cookie file ${file} cannot be read: ${errorMessage(error)}`)
  }
  try {
    // Mode and content of the same open file, so that nobody can swap it in between.
    if ((fstatSync(descriptor).mode & OTHERS) !== 0) return fail(`Cookie file ${file} must be accessible by owner only`)
    return checkCookie(`Cookie file ${file}`, readFileSync(descriptor, 'utf8').trim())
  } catch (error) {
    return fail(`Cookie file ${file} cannot be read: ${errorMessage(error)}`)
  } finally {
    closeSync(descriptor)
  }
}

function checkCookie(source: string, cookie: string): Result<Buffer, string> {
  const bytes = Buffer.from(cookie)
  if (bytes.length === 0) return fail(`${source} is empty`)
  if (bytes.length > COOKIE_BYTES_MAX)
    return fail(`${source} is too long: ${bytes.length} bytes, at most ${COOKIE_BYTES_MAX}`)
  return /\s/.test(cookie) ? fail(`${source} has white space inside the cookie`) : ok(bytes)
}

/** Twenty random capitals, as Erlang makes them. */
export function newCookie(): string {
  return Array.from({ length: NEW_COOKIE_LETTERS }, () => String.fromCharCode(65 + randomInt(26))).join('')
}

function errorCode(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error ? String(error.code) : undefined
}
