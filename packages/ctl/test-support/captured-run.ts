import { fail, ok } from '@warren/kernel'
import { NO_INTENT } from '@warren/node-files'
import type { CtlRun } from '../src/run/ctl-run.ts'
import { runCtl } from '../src/run-ctl.ts'

export interface CapturedRun {
  readonly exitCode: number
  readonly out: string
  readonly err: string
}

/** One run on the host `hare`, where no node runs or has run; `rest` says what is otherwise, and what nodes answer. */
export async function captureRun(
  rest: Partial<CtlRun> & Pick<CtlRun, 'argv' | 'executeControl'>,
  style = { isTerminal: false },
): Promise<CapturedRun> {
  let out = ''
  let err = ''
  const exitCode = await runCtl({
    environment: {},
    hostName: 'hare',
    homeDirectory: '/nowhere',
    osProcessId: 4711,
    version: '9.9.9',
    output: {
      write: (text) => {
        out += text
      },
      writeError: (text) => {
        err += text
      },
      style,
    },
    password: { readLine: async () => undefined },
    processes: { readFile: () => undefined, isAlive: () => false, sleep: async () => undefined },
    definitionFiles: { ...filesWith(() => undefined), write: () => 'read-only' },
    stoppedNodes: {
      previewRemoval: async () => ({ refusal: undefined, warnings: [] }),
      workingDirectory: '/home/op',
      readNode: async () => fail({ kind: 'notThere' }),
      readIntent: async () => NO_INTENT,
      addIntent: async () => NO_INTENT,
    },
    localNodes: async () => [],
    findNode: async (name) =>
      ok({ name, expectedName: name, host: 'hare', port: 25672, tlsHost: 'hare', source: 'default' }),
    ...rest,
  })
  return { exitCode, out, err }
}

/** Files whose content `contentOf` gives. There are no folders to list, and writing succeeds. */
export function filesWith(contentOf: (file: string) => string | Buffer | undefined): CtlRun['definitionFiles'] {
  return {
    read: (file) => contentOf(file)?.toString(),
    readBytes(file) {
      const content = contentOf(file)
      return typeof content === 'string' ? Buffer.from(content) : content
    },
    filesIn: () => undefined,
    hasFolder: () => true,
    write: () => undefined,
  }
}
