/**
 * Converts RabbitMQ's files for one machine, in memory. The node's own loader finds the files and checks the result, on
 * a file system in which the new configuration directory has the converted files, and else those of the copy.
 */
import { basename, dirname, isAbsolute, join } from 'node:path'
import { fail, ok } from '@warren/kernel'
import { isErlangTerms } from '../erlang/erlang-terms.ts'
import { beside, type FileSources, matchingFiles, readOptionalFile } from '../file/config-files.ts'
import { FILES, type FileResult } from '../file/file-system.ts'
import { type Config, loadConfig } from '../load-config.ts'
import { BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN, PROTOCOL_PLUGINS } from '../rabbitmq/built-in-plugins.ts'
import { findConfigFiles, readEnabledPlugins } from '../rabbitmq/config-locations.ts'
import { SERVICE_FLAG } from '../service/installation.ts'
import { showAddress } from '../values/address.ts'
import { certificateFault } from './certificates.ts'
import { convertConfFile } from './files/conf-file.ts'
import { convertDefinitions } from './files/definitions-file.ts'
import { convertErlangFile } from './files/erlang-file.ts'
import { convertVariablesFile, VARIABLES_FILE } from './files/variables-file.ts'
import { Conversion, STATIC_SHOVELS_FILE } from './rules/conversion.ts'
import { type Machine, nodeNameOn } from './rules/machines.ts'
import { CERTIFICATE_FILE, editOf, nameIn, REASONS, type Target } from './rules/setting-edits.ts'
import { contentFileOf, subjectOf } from './rules/subjects.ts'

const MAIN_FILE = 'rabbitmq.conf'
const CLUSTER_FILE = 'conf.d/80-cluster.conf'
const DEFAULT_CLUSTER_PORT = 25_672
const AMQPS_PORT = 5671
const ABSENT = { ...fail('the file does not exist'), code: 'ENOENT' }

/** Converts the files that hold settings. That suffices to learn RabbitMQ's names and addresses. */
export function convertSettings(target: Target): Conversion {
  const conversion = new Conversion(target)
  const { problems, files } = conversion
  const variablesFile = readOptionalFile(conversion.pathOf(VARIABLES_FILE), sourcesOf(conversion), problems)
  const variables = convertVariablesFile(variablesFile?.text ?? '', conversion)
  const sources = sourcesOf(conversion, { ...variables, WARREN_CONFIG_DIR: conversion.pathOf('') })
  const located = findConfigFiles(undefined, sources)
  convertPlugins(located.plugins, sources, conversion)

  const additional = located.additional.flatMap((pattern) => matchingFiles(pattern, sources, problems))
  // A set visits the elements that are added meanwhile, and each file once.
  const paths = new Set([located.main ?? [], additional, located.advanced ?? []].flat())
  for (const path of paths) {
    const [name, text] = [conversion.nameOf(path), readOptionalFile(path, sources, [])?.text]
    if (name === undefined && text !== undefined)
      problems.push(`${path} has to be converted too. Move it into the copy`)
    if (name === undefined || text === undefined || files.has(name)) continue
    if (path === located.advanced || isErlangTerms(text)) files.set(name, convertErlangFile(name, text, conversion))
    else {
      const converted = convertConfFile(name, text, conversion)
      files.set(name, converted.text)
      for (const pattern of converted.includes) {
        // The loader accepts a pattern without a match. An absolute path was checked by its edit.
        if (!isAbsolute(pattern) && conversion.nameOf(beside(path, pattern)) === undefined)
          problems.push(`${name}: include ${pattern} leaves the copy. Move its files into the copy, and edit the line`)
        for (const included of matchingFiles(beside(path, pattern), sources, problems)) paths.add(included)
      }
    }
  }
  // The service does not start without a main file.
  if (located.main === undefined) files.set(MAIN_FILE, '')
  return conversion
}

/** `root` precedes the paths of the installation. */
export function convertForMachine(target: Target, machines: readonly Machine[], root: string): Conversion {
  const conversion = convertSettings(target)
  const config = conversion.problems.length === 0 ? checkedConfig(conversion, root) : undefined
  if (config === undefined) return conversion

  const definitions = config.definitionsFile === undefined ? undefined : conversion.nameOf(config.definitionsFile)
  if (definitions !== undefined) convertDefinitions(definitions, conversion)
  addClusterFile(config, machines, conversion)
  copyNamedFiles(conversion)
  checkCertificates(conversion)
  if (conversion.files.has(STATIC_SHOVELS_FILE)) conversion.remaining.push(staticShovelsAdvice(conversion))
  if (conversion.plugins.length === 0 && conversion.changes.some(({ reason }) => reason === REASONS.plugin))
    conversion.remaining.push(
      'The copy enables no plugin. If RabbitMQ enables plugins elsewhere, list them in enabled_plugins, and convert again',
    )
  const unused = target.source.names.filter((name) => !conversion.files.has(name))
  for (const name of unused) conversion.change(`${name}: not copied`, 'no remaining setting names the file')
  return conversion
}

function convertPlugins(path: string | undefined, sources: FileSources, conversion: Conversion): void {
  const { problems } = conversion
  const file = readOptionalFile(path, sources, problems)
  const name = file && conversion.nameOf(file.file)
  if (file !== undefined && name !== undefined) {
    const findings = { problems, warnings: [] }
    const plugins = readEnabledPlugins({ ...file, file: name }, findings)
    // Without the list, the listeners of enabled plugins would be removed.
    if (plugins.length === 0)
      problems.push(...findings.warnings.map((text: string) => text.replace(' The file is ignored.', '')))
    const known = [...BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN, ...PROTOCOL_PLUGINS].map((plugin) => plugin.name)
    for (const plugin of plugins.filter((one) => !known.includes(one)))
      conversion.change(`${name}: ${plugin}: removed`, 'Warren does not have this plugin')
    conversion.plugins = plugins.filter((one) => known.includes(one))
    conversion.files.set(name, `[${conversion.plugins.join(',')}].\n`)
  } else if (sources.environment['RABBITMQ_ENABLED_PLUGINS_FILE'])
    problems.push(`ENABLED_PLUGINS_FILE: ${path} does not exist. Copy it from RabbitMQ's machine`)
  conversion.plugins = sources.environment['RABBITMQ_ENABLED_PLUGINS']?.match(/\w+/g) ?? conversion.plugins
  if (conversion.plugins.includes('ALL')) problems.push('ENABLED_PLUGINS: ALL is not supported. List the plugins')
}

/** Undefined if the converted files have a problem. */
function checkedConfig(conversion: Conversion, root: string): Config | undefined {
  const { target, problems, files } = conversion
  const { machine } = target
  const loaded = loadAsService(conversion, root)
  if (loaded === undefined) return undefined

  // A reference such as `$(key)`, or an Erlang map, can hide a value from the edits.
  const hidden = loaded.config.staticShovels.map(({ name }) => `static shovel ${name}`)
  for (const { key, value, place, erlangName } of loaded.check?.entries ?? []) {
    const isNew = key.startsWith('RABBITMQ_') || machine.addresses.includes(subjectOf(key, value)?.text ?? '')
    const edit = isNew ? undefined : editOf(key, value, target)
    if (edit !== undefined && edit.kind !== 'external') hidden.push(`${place}: ${erlangName ?? key}`)
  }
  for (const label of hidden)
    problems.push(`${label} cannot be converted in this form. Write its plain value, or remove it`)

  // An invalid static shovel would otherwise prevent a restart after the migration.
  if (files.has(STATIC_SHOVELS_FILE)) loadAsService(conversion, root, `include ${STATIC_SHOVELS_FILE}`)
  return loaded.config
}

/** `mainText` is the content of `warren.conf`. Adds the problems, and the files that values refer to, to the conversion. */
function loadAsService(conversion: Conversion, root: string, mainText = '') {
  const { machine, installation } = conversion.target
  const sources = sourcesOf(conversion, { WARREN_INSTALLATION: root })
  const contentFiles = conversion.seen.map(({ value }) => basename(contentFileOf(value) ?? ''))
  const loaded = loadConfig({
    ...sources,
    argv: [SERVICE_FLAG, '--check'],
    hostName: machine.host,
    homeDirectory: installation.dataDirectory,
    readFile(path) {
      if (path === installation.mainFile) return ok(mainText)
      const name = conversion.nameOf(path)
      // The relative path in `$(<file)` needs no edit, but its file has to be copied.
      if (name !== undefined && contentFiles.includes(basename(name))) conversion.named.set(name, name)
      return sources.readFile(path)
    },
  })
  if (!loaded.ok)
    conversion.problems.push(
      ...loaded.error.problems.map((text) =>
        text.replace(conversion.pathOf(STATIC_SHOVELS_FILE), 'rabbitmq_shovel.shovels'),
      ),
    )
  return loaded.ok && loaded.value.kind === 'config' ? loaded.value : undefined
}

/** With the variable `CONFIG_FILES`, the node reads other files in place of those in `conf.d`. */
function readsConfD({ seen }: Conversion): boolean {
  return seen.every(({ key }) => key !== 'RABBITMQ_CONFIG_FILES')
}

function staticShovelsAdvice(conversion: Conversion): string {
  const file = conversion.pathOf(STATIC_SHOVELS_FILE)
  const step = readsConfD(conversion)
    ? `move that file to ${conversion.pathOf('conf.d')}`
    : `add "include ${file}" to ${conversion.target.installation.mainFile}`
  return `When RabbitMQ's static shovels have stopped, check the addresses in ${file}, ${step} on each machine, and restart the nodes one at a time`
}

function addClusterFile(config: Config, machines: readonly Machine[], conversion: Conversion): void {
  const file = readsConfD(conversion) ? CLUSTER_FILE : basename(conversion.target.installation.mainFile)
  const add = (lines: readonly string[], text: string, reason: string): void => {
    const added = [`# Added by ctl migrate config: ${reason}.`, ...lines, ''].join('\n')
    conversion.files.set(file, [conversion.files.get(file) ?? [], added].flat().join('\n'))
    conversion.change(`${file}: ${text}`, reason)
  }

  const port = config.clusterPort === DEFAULT_CLUSTER_PORT ? '' : `:${config.clusterPort}`
  const peers = machines.map((machine) => nodeNameOn(machine) + port)
  if (peers.length > 1) {
    const lines = peers.map((peer, at) => `cluster_formation.classic_config.nodes.${at + 1} = ${peer}`)
    add(
      [...lines, `cluster_formation.target_cluster_size_hint = ${peers.length}`],
      `the peers are ${peers.join(', ')}`,
      REASONS.peers,
    )
  }
  const { certificate } = conversion.target
  if (certificate === undefined) return
  conversion.files.set(CERTIFICATE_FILE, certificate)
  if (!conversion.seen.some(({ key }) => key === 'ssl_options.certfile'))
    add(
      [`ssl_options.certfile = ${conversion.pathOf(CERTIFICATE_FILE)}`],
      `ssl_options.certfile is ${conversion.pathOf(CERTIFICATE_FILE)}`,
      '--certificates was given',
    )
  const [plain] = config.amqpListeners
  // The TLS listener is reachable from no more networks than the plain one.
  if (config.tlsListeners.length === 0 && plain !== undefined) {
    const listener = plain.host === undefined ? AMQPS_PORT : showAddress({ host: plain.host, port: AMQPS_PORT })
    add(
      [`listeners.ssl.default = ${listener}`],
      `AMQP clients can use TLS on port ${AMQPS_PORT}`,
      '--certificates was given',
    )
  }
}

function copyNamedFiles(conversion: Conversion): void {
  const { files, named, target } = conversion
  for (const [name, label] of named) {
    const copied = target.source.filesAt(name)
    if (copied.includes(CERTIFICATE_FILE) && target.certificate !== undefined)
      conversion.problems.push(`${label}: --certificates would replace ${name}. Give that file another name`)
    for (const one of copied) if (!files.has(one)) files.set(one, target.source.read(one))
    const isConverted = name.includes('*') || [...files.keys()].some((one) => one.startsWith(`${name}.`))
    if (copied.length === 0 && !isConverted)
      conversion.remaining.push(`${label}: the copy has no ${name}. Provide ${conversion.pathOf(name)} on each machine`)
  }
}

function checkCertificates(conversion: Conversion): void {
  const { files, seen, target } = conversion
  const { machine } = target
  const names = seen.flatMap(({ key, value }) => {
    const edit = subjectOf(key, value)?.kind === 'certificate' ? editOf(key, value, target) : undefined
    return edit?.kind === 'replace' ? (conversion.nameOf(edit.to) ?? []) : []
  })
  for (const name of new Set(target.certificate === undefined ? names : [CERTIFICATE_FILE])) {
    const content = files.get(name)
    const fault = content === undefined ? undefined : certificateFault(content, machine)
    const advice = target.certificate === undefined ? '. Replace it, for example with --certificates' : ''
    if (fault !== undefined) conversion.remaining.push(`${name} ${fault}${advice}`)
  }
}

/** The file system of the new machine. This machine's files stand for those outside the installation. */
function sourcesOf(conversion: Conversion, environment: FileSources['environment'] = {}): FileSources {
  const { files, target } = conversion
  const { source, installation } = target
  return {
    environment,
    workingDirectory: installation.dataDirectory,
    readFile(path): FileResult<string> {
      const name = conversion.nameOf(path)
      if (name === undefined)
        return nameIn(installation.dataDirectory, path) === undefined ? FILES.readFile(path) : ABSENT
      const converted = files.get(name)
      if (converted !== undefined) return ok(converted.toString())
      return source.names.includes(name) ? FILES.readFile(join(source.path, name)) : ABSENT
    },
    listDirectory(path) {
      const names = [...new Set([...source.names, ...files.keys()])]
      const inside = names.filter((name) => dirname(conversion.pathOf(name)) === join(path, '.'))
      return inside.length === 0 ? ABSENT : ok(inside.map((name) => basename(name)))
    },
  }
}
