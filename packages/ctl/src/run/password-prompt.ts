/** Passwords that are not on the command line come from standard input. */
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
