// A Compose project whose services are the nodes of one cluster.
import { run } from '../../programs.ts'
import { logOf, stateOf } from '../containers.ts'
import type { Engine } from '../engine.ts'

const NAME = 'cluster'
/** The programs with which an entry script prepares its node. */
const SCRIPT_STEP = /^\s*\d+\s+(?:sleep \d|node \S*rabbitmqctl)/m

export class Project {
  readonly #engine: Engine
  readonly #file: string

  constructor(engine: Engine, file: string) {
    this.#engine = engine
    this.#file = file
  }

  compose(...args: string[]): Promise<string> {
    return run(['docker', 'compose', '--project-name', NAME, '--file', this.#file, ...args], this.#engine.environment)
  }

  /** Creates or replaces the containers, and starts them together. */
  async create(...services: string[]): Promise<void> {
    await this.compose('up', '--detach', '--no-deps', '--pull=never', '--force-recreate', '--timeout=0', ...services)
  }

  async start(service: string): Promise<void> {
    await this.#engine.docker('start', containerOf(service))
  }

  /** With no time to stop, the containers end as in a power failure. */
  async stop(services: readonly string[], graceSeconds: number): Promise<void> {
    const command = graceSeconds === 0 ? ['kill'] : ['stop', '--time', String(graceSeconds)]
    await this.#engine.docker(...command, ...services.map(containerOf))
  }

  /** Kills the container, and deletes its node's data directory. */
  async wipe(service: string): Promise<void> {
    const { data_directory: directory } = JSON.parse(await this.ctl(service, 'status', '--formatter', 'json'))
    await this.stop([service], 0)
    const image = await this.#engine.docker('inspect', '--format', '{{.Image}}', containerOf(service))
    const options = ['--rm', '--network=none', '--entrypoint=rm', '--volumes-from', containerOf(service)]
    await this.#engine.docker('run', ...options, image, '-r', directory)
  }

  ctl(service: string, ...args: string[]): Promise<string> {
    return this.#engine.docker('exec', containerOf(service), 'rabbitmqctl', ...args)
  }

  log(service: string): Promise<string> {
    return logOf(this.#engine, containerOf(service))
  }

  address(service: string): Promise<string> {
    const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}'
    return this.#engine.docker('inspect', '--format', format, containerOf(service))
  }

  async hasExited(service: string): Promise<boolean> {
    return (await stateOf(this.#engine, containerOf(service), 'Status')) === 'exited'
  }

  /** Whether the entry script may still stop the node. */
  async isPreparing(service: string): Promise<boolean> {
    return SCRIPT_STEP.test(await this.#engine.docker('top', containerOf(service), '-o', 'pid,args'))
  }
}

function containerOf(service: string): string {
  return `${NAME}-${service}-1`
}
