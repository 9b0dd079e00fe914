// Runs commands as uid 999 in a root directory of their own, so that the paths in the deployment files need no change.
// The root directory belongs to root, which makes it read-only for these commands. Mounts end with their command.
import { type ChildProcess, spawn } from 'node:child_process'
import { chownSync, mkdirSync, openSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { run } from './programs.ts'

const USER = 999
/** Its arguments are the root directory, pairs of a source and a mount point, `--`, and the command. */
const ENTER = `root=$1; shift
while [ "$1" != -- ]; do mount --rbind "$1" "$root$2" || exit; shift 2; done; shift
exec chroot --userspec=${USER}:${USER} "$root" "$@"`

export class Sandbox {
  readonly root: string
  readonly #mounts: string[] = []

  constructor(root: string) {
    this.root = root
    for (const path of ['/usr', '/proc', '/dev']) this.mount(path, path)
    for (const name of ['bin', 'lib', 'lib64', 'sbin']) this.link(`usr/${name}`, name)
    this.mount(dirname(process.execPath), '/opt/node')
    this.write('/etc/nsswitch.conf', 'hosts: files\n')
  }

  mount(source: string, path: string): void {
    mkdirSync(join(this.root, path), { recursive: true })
    this.#mounts.push(source, path)
  }

  /** `source` keeps the files for a later sandbox. */
  mountWritable(path: string, source = join(this.root, path)): void {
    mkdirSync(source, { recursive: true })
    chownSync(source, USER, USER)
    this.mount(source, path)
  }

  link(target: string, path: string): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true })
    symlinkSync(target, join(this.root, path))
  }

  write(path: string, content: string): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true })
    writeFileSync(join(this.root, path), content)
  }

  run(command: readonly string[], environment: Record<string, string>): Promise<string> {
    return run(this.#commandLine(command, environment), process.env)
  }

  start(command: readonly string[], environment: Record<string, string>, logFile: string): ChildProcess {
    const [program = '', ...args] = this.#commandLine(command, environment)
    const log = openSync(logFile, 'a')
    return spawn(program, args, { stdio: ['ignore', log, log] })
  }

  #commandLine(command: readonly string[], environment: Record<string, string>): string[] {
    const variables = Object.entries({ ...environment, PATH: `/opt/node:${environment['PATH']}` })
    const inside = ['env', '-i', ...variables.map(([name, value]) => `${name}=${value}`), ...command]
    return ['unshare', '--mount', 'sh', '-c', ENTER, 'sh', this.root, ...this.#mounts, '--', ...inside]
  }
}
