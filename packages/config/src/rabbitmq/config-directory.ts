// Part of what ctl loads at every start, so it imports little.
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { readShellVariables } from './shell-variables.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** The variable `RABBITMQ_CONFIG_FILE` may leave out the extension. */
const MAIN_FILE = /^rabbitmq(?:\.conf|\.config)?$/
/** The variables of `rabbitmq-env.conf` with which ctl finds a node and its files. */
const CTL_VARIABLES = ['NODENAME', 'USE_LONGNAME', 'MNESIA_BASE', 'MNESIA_DIR', 'ENABLED_PLUGINS_FILE']

/**
 * The directories that have RabbitMQ's other files, such as conf.d and `enabled_plugins`: `WARREN_CONFIG_DIR`, and the
 * directory of a main file with RabbitMQ's name for it. The latter takes precedence, and comes last.
 */
export function configDirectories(main: string | undefined, environment: Environment): readonly string[] {
  const fixed = environment['WARREN_CONFIG_DIR'] ? [join(environment['WARREN_CONFIG_DIR'], '.')] : []
  const beside = main !== undefined && MAIN_FILE.test(basename(main)) ? [dirname(main)] : []
  return [...new Set([...fixed, ...beside])]
}

/** The path of `name` in the last directory that has it, or else in the last directory. */
export function fileIn(directories: readonly string[], name: string, exists: (file: string) => boolean) {
  const files = directories.map((directory) => join(directory, name))
  return files.findLast(exists) ?? files.at(-1)
}

/** Where a node with this environment, and without `--config`, looks for the file. */
export function findConfigFile(name: string, environment: Environment): string | undefined {
  const main = environment['WARREN_CONFIG'] || environment['RABBITMQ_CONFIG_FILE'] || undefined
  return fileIn(configDirectories(main, environment), name, (file) => textOf(file) !== undefined)
}

/** Adds the node's variables from `rabbitmq-env.conf`, as RabbitMQ's tools do. The environment overrides the file. */
export function withNodeVariables(environment: Environment, hostName: string): Environment {
  const file = environment['RABBITMQ_CONF_ENV_FILE'] || findConfigFile('rabbitmq-env.conf', environment)
  const text = file === undefined ? undefined : textOf(file)
  if (text === undefined) return environment

  const { values } = readShellVariables(text, { HOSTNAME: hostName, ...environment }, hostName)
  const all = { ...environment }
  for (const name of CTL_VARIABLES) all[`RABBITMQ_${name}`] ||= values.get(`RABBITMQ_${name}`) ?? values.get(name)
  return all
}

function textOf(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8').replace(/^\uFEFF/, '')
  } catch {
    return undefined // The node reports a file that exists and cannot be read.
  }
}
