/** The Erlang cookie: the shared secret of a cluster, stored in the same file as RabbitMQ's. */

import { randomInt, randomUUID } from 'node:crypto'
import { closeSync, fstatSync, linkSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { errorCode, errorMessage, fail, ok, type Result } from '@warren/kernel'

const COOKIE_BYTES_MAX = 255
const NEW_COOKIE_LETTERS = 20
const OTHERS = 0o077

/** Reads the cookie, after creating a random one if the file is missing. Fails with a message for the operator. */
export function readOrCreateCookie(file: string): Result<Buffer, string> {
  const found = readCookie(file)
  if (found !== undefined) return found
  const written = writeCookie(file, newCookie())
  return written.ok ? (readCookie(file) ?? fail(`Cookie file ${file} has disappeared`)) : written
}

interface GivenCookie {
  readonly cookie: string
  readonly file: string
  /** The operator named the file. If it exists, it then takes precedence over `cookie`. */
  readonly isFileNamed: boolean
}

/**
 * Uses the cookie from the environment, and writes it to a missing cookie file for ctl. If ctl cannot get this cookie
 * from the file, the callback receives the reason.
 */
export function useCookie(given: GivenCookie, warn: (text: string) => void): Result<Buffer, string> {
  const { file, isFileNamed } = given
  const cookie = checkCookie('RABBITMQ_ERLANG_COOKIE', given.cookie.trim())
  if (!cookie.ok) return cookie
  const found = readCookie(file)
  if (found !== undefined && isFileNamed) return found
  const stored = found ?? writeCookie(file, cookie.value.toString())
  if (!stored.ok) warn(stored.error)
  else if (stored.value !== undefined && !cookie.value.equals(stored.value))
    warn(`Cookie file ${file} contains a different cookie`)
  return cookie
}

/** The error that `useCookie` or `readOrCreateCookie` would return for an existing cookie. Writes nothing. */
export function cookieProblem(cookie: string | undefined, file: string, isFileNamed: boolean): string | undefined {
  const given = cookie === undefined ? undefined : checkCookie('RABBITMQ_ERLANG_COOKIE', cookie.trim())
  const used = given?.ok === false || (given !== undefined && !isFileNamed) ? given : readCookie(file)
  return used?.ok === false ? used.error : undefined
}

function writeCookie(file: string, cookie: string): Result<undefined, string> {
  try {
    mkdirSync(dirname(file), { recursive: true })
    createComplete(file, cookie)
  } catch (error) {
    // If another node on this machine has just created the file, its cookie is used.
    if (errorCode(error) !== 'EEXIST') return fail(`Cookie file ${file} cannot be written: ${errorMessage(error)}`)
  }
  return ok(undefined)
}

/** A node that starts at the same time must not find the file empty. Throws EEXIST if the file exists. */
function createComplete(file: string, cookie: string): void {
  const options = { mode: 0o400, flag: 'wx', flush: true }
  const temporary = `${file}.${randomUUID()}`
  try {
    writeFileSync(temporary, cookie, options)
    linkSync(temporary, file)
  } catch {
    // Some file systems have no hard links. Any other error occurs again, with the name of the cookie file.
    writeFileSync(file, cookie, options)
  } finally {
    rmSync(temporary, { force: true })
  }
}

/** Returns undefined if the file does not exist. */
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
    // The mode and the content come from one descriptor, so that the file cannot be replaced in between.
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
  return /[\r\n]/.test(cookie) ? fail(`${source} has a line break inside the cookie`) : ok(bytes)
}

/** Twenty random capital letters, like the cookies that Erlang generates. */
export function newCookie(): string {
  return Array.from({ length: NEW_COOKIE_LETTERS }, () => String.fromCharCode(65 + randomInt(26))).join('')
}
