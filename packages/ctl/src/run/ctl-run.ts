/** The dependencies of one run of ctl. */

import type { Result } from '@warren/kernel'
import type { BootIntent, StoppedNode, StoppedNodeError } from '@warren/node-files'
import type { ControlFailure, ExecuteOptions, FindNodeError, Json, NodeLocation } from '@warren/rpc/client'
import type { PasswordInput } from '../invocation/password.ts'
import type { Program } from '../invocation/program.ts'
import type { Output } from '../output/terminal-safe.ts'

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

export interface DefinitionFiles {
  /** `-` is standard input. Undefined if the file cannot be read. */
  read(file: string): string | undefined
  /** As `read`, before the text is decoded. */
  readBytes(file: string): Uint8Array | undefined
  /** The paths of the files in a folder, except hidden ones, sorted by name. Undefined if it is not a folder. */
  filesIn(folder: string): readonly string[] | undefined
  hasFolder(folder: string): boolean
  /** `-` is standard output. Returns the reason if the file cannot be written. */
  write(file: string, text: string): string | undefined
}

export interface ProcessWatch {
  /** Undefined if the file cannot be read. */
  readFile(file: string): string | undefined
  isAlive(osProcessId: number): boolean
  sleep(delayMs: number): Promise<void>
}

export interface StoppedNodes {
  readonly workingDirectory: string
  readonly readNode: (directory: string) => Promise<Result<StoppedNode, StoppedNodeError>>
  readonly readIntent: (directory: string) => Promise<BootIntent>
  readonly addIntent: (directory: string, more: Partial<BootIntent>) => Promise<BootIntent>
  /** The losses that the member's removal causes. Undefined if the metadata is unreadable. */
  readonly previewRemoval: (
    directory: string,
    member: string,
  ) => Promise<{ readonly refusal: string | undefined; readonly warnings: readonly string[] } | undefined>
}
