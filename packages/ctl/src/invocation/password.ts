/** Reads a password from standard input, without echo on a terminal. */
import { createInterface } from 'node:readline/promises'
import { Writable } from 'node:stream'

export interface PasswordInput {
  /** Undefined at the end of the input. The caller writes the prompt. */
  readLine(): Promise<string | undefined>
  /** Reads an answer with echo. Absent unless standard input is a terminal. */
  readonly readAnswer?: () => Promise<string | undefined>
}

export function passwordInput(input: NodeJS.ReadStream): PasswordInput {
  /** Without `hidesInput`, the terminal stays in line mode and echoes by itself. */
  const read = async (hidesInput: boolean): Promise<string | undefined> => {
    const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() })
    const lines = createInterface({ input, output: nowhere, terminal: hidesInput })
    try {
      for await (const line of lines) return line
      return undefined
    } finally {
      lines.close()
    }
  }
  const isTerminal = input.isTTY === true
  return { readLine: () => read(isTerminal), ...(isTerminal && { readAnswer: () => read(false) }) }
}
