/**
 * Finds the Erlang cookie. In order of precedence: `--erlang-cookie`, `--cookie-file`, the environment, the file of a
 * local node, and the home directory.
 */
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'

export interface CookieSources {
  readonly cookie: string | undefined
  readonly cookieFile: string | undefined
  /** The target node's file, if the node runs on this machine as this user. */
  readonly nodeCookieFile: string | undefined
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly homeDirectory: string | undefined
}

const SECRET_VARIABLE = 'RABBITMQ_ERLANG_COOKIE'
const FILE_VARIABLES = ['WARREN_COOKIE_FILE', 'RABBITMQ_COOKIE_FILE']
const COOKIE_BYTES_MAX = 255
const OTHERS = 0o077

/** Fails with a message for the user. Only a node creates a cookie. */
export function findCookie(sources: CookieSources): Result<Buffer, string> {
  if (sources.cookie !== undefined) return checked(sources.cookie, '--erlang-cookie')
  const fromEnvironment = FILE_VARIABLES.map((name) => sources.environment[name]).find(Boolean)
  const secret = sources.environment[SECRET_VARIABLE] ?? ''
  if (secret !== '' && (sources.cookieFile ?? fromEnvironment) === undefined) return checked(secret, SECRET_VARIABLE)
  const given = sources.cookieFile ?? fromEnvironment ?? sources.nodeCookieFile
  const home = sources.homeDirectory
  if (given === undefined && home === undefined) {
    return fail(
      'No cookie file: this user has no home directory (HOME is not set). Specify the file with --cookie-file',
    )
  }
  const file = resolve(given ?? join(home ?? '', '.erlang.cookie'))
  try {
    return readCookie(file)
  } catch (error) {
    const code = Error.isError(error) && 'code' in error ? error.code : undefined
    if (code !== 'ENOENT')
      return fail(`Cookie file ${file} cannot be read: ${Error.isError(error) ? error.message : error}`)
    const advice = 'A node creates the file at its first start; copy it here, or specify it with --cookie-file'
    return fail(
      given === undefined
        ? `The node does not run on this machine as this user, and there is no cookie file ${file}. ${advice}`
        : `Cookie file ${file} does not exist. ${advice}`,
    )
  }
}

function readCookie(file: string): Result<Buffer, string> {
  const descriptor = openSync(file, 'r')
  try {
    if ((fstatSync(descriptor).mode & OTHERS) !== 0) return fail(`Cookie file ${file} must be accessible by owner only`)
    return checked(readFileSync(descriptor, 'utf8').trim(), `Cookie file ${file}`)
  } finally {
    closeSync(descriptor)
  }
}

function checked(cookie: string, source: string): Result<Buffer, string> {
  const bytes = Buffer.from(cookie)
  if (bytes.length === 0) return fail(`${source} is empty`)
  return bytes.length > COOKIE_BYTES_MAX ? fail(`${source} is too long: at most ${COOKIE_BYTES_MAX} bytes`) : ok(bytes)
}
