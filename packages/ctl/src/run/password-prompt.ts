/** Reads passwords from standard input or a file, which keeps them out of `ps` and the shell history. */

import { fail, ok, type Result } from '@warren/kernel'
import type { ControlRequest } from '@warren/rpc/client'
import type { Invocation } from '../spec/command-spec.ts'
import type { CtlRun } from './ctl-run.ts'
import type { ResultWriter } from './result-writer.ts'

/** Resolves to the password, to undefined if none has to be read, or to the exit code if the input is empty. */
export async function askPassword(
  invocation: Invocation,
  writer: ResultWriter,
  run: CtlRun,
): Promise<string | undefined | number> {
  const { spec, formatter } = invocation
  if (spec.asksPassword === undefined || invocation.arguments.length === spec.arguments.length) return undefined
  const { what = 'Password', missingExitCode } = spec.asksPassword
  writer.banner()
  if (formatter === undefined && what === 'Password') run.output.write('Password: \n')
  const password = await run.password.readLine()
  if (password !== undefined && password !== '') return password
  run.output.writeError(`Error:\n${what} is not provided via argument or stdin\n`)
  return missingExitCode
}

const OPTION = 'password-file'
/** An address with a user name and no password. */
const WITHOUT_PASSWORD = /^(https?:\/\/[^:/?#]+)(@[^@]*)$/i

/** Completes the address of `ctl migrate` with a password from a file or a prompt. */
export async function withMigrationPassword(
  request: ControlRequest,
  run: CtlRun,
): Promise<Result<ControlRequest, string>> {
  const { [OPTION]: file, ...options } = request.options
  const [step = '', address = '', ...rest] = request.arguments
  const [, user, host] = WITHOUT_PASSWORD.exec(address) ?? []
  if (user === undefined)
    return file === undefined
      ? ok(request)
      : fail(`--${OPTION} needs an address with a user and no password: http://USER@HOST:15672`)
  const password = file === undefined ? await prompt(run) : passwordIn(String(file), run)
  if (!password.ok) return password
  return ok({ ...request, options, arguments: [step, `${user}:${encodeURIComponent(password.value)}${host}`, ...rest] })
}

/** The prompt goes to standard error, so that it does not mix with JSON output. */
async function prompt(run: CtlRun): Promise<Result<string, string>> {
  run.output.writeError('RabbitMQ password: \n')
  const password = await run.password.readLine()
  return password ? ok(password) : fail(`no password was entered: type it, or use --${OPTION}`)
}

function passwordIn(file: string, run: CtlRun): Result<string, string> {
  const text = run.definitionFiles.read(file)
  if (text === undefined) return fail(`cannot read the password file ${file}`)
  if (text.includes('\0')) return fail(`the password file ${file} seems to be UTF-16: save it as UTF-8`)
  const password = text.replace(/^\uFEFF/, '').replace(/[\r\n]+$/, '')
  if (password === '' || /[\r\n]/.test(password)) return fail(`the password file ${file} must have exactly one line`)
  return ok(password)
}
