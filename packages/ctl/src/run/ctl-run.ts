/** The dependencies of one run of ctl. */

import type { Result } from '@warren/kernel'
import type { ControlFailure, ExecuteOptions, FindNodeError, Json, NodeLocation } from '@warren/rpc/client'
import type { PasswordInput } from '../invocation/password.ts'
import type { Program } from '../invocation/program.ts'
import type { Output } from '../output/terminal-safe.ts'
import type { DefinitionFiles } from './definitions-transfer.ts'
import type { ProcessWatch } from './node-wait.ts'
import type { StoppedNodes } from './stopped-node.ts'

/** The node of this machine's systemd service. */
export interface LocalService {
  readonly nodeName: string
  readonly usesLongNames: boolean
  readonly dataDirectory: string
  readonly cookieFile: string
  /** Undefined if a variable overrides the file. */
  readonly pluginsFile: string | undefined
  /** False if the node that responds under this name was started by hand. */
  isRunning(): Promise<boolean>
  /** Changes the list of plugins, and resolves to the names that were added or removed. */
  changePlugins(enable: readonly string[], disable: readonly string[]): Promise<Result<readonly string[], string>>
}

export interface CtlRun {
  readonly argv: readonly string[]
  /** Default: `ctl`. */
  readonly program?: Program
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly hostName: string
  readonly homeDirectory: string | undefined
  /** Present if ctl was started as a command of an installation. It supplies the defaults. */
  readonly service?: LocalService | undefined
  readonly osProcessId: number
  readonly version: string
  readonly output: Output
  readonly password: PasswordInput
  readonly processes: ProcessWatch
  readonly definitionFiles: DefinitionFiles
  readonly stoppedNodes: StoppedNodes
  /** Absent if ctl shares its process with other code. */
  readonly lowerCpuPriority?: () => void
  readonly localNodes: () => Promise<readonly string[]>
  readonly findNode: (name: string) => Promise<Result<NodeLocation, FindNodeError>>
  readonly executeControl: (options: ExecuteOptions) => Promise<Result<Json | undefined, ControlFailure>>
}
