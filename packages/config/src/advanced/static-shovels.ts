/** Reads static shovels: `rabbitmq_shovel.shovels` in `advanced.config`, in the current format or that of RabbitMQ 3.6. */
import type { FieldTable, FieldValue } from '@warren/codec'
import type { Json } from '@warren/model'
import { type Declaration, readShovel, type StaticShovel, shovelFaults } from '@warren/shovel'
import { type ErlangTerm, isList, propertiesOf, textOf, tupleOf } from '../erlang/erlang-terms.ts'
import type { ErlangSetting } from './erlang-settings.ts'

const SHORT_STRING_BYTES_MAX = 255
const INTEGER_TYPES = ['byte', 'unsignedbyte', 'short', 'unsignedshort', 'signedint', 'unsignedint', 'long']
const NUMERIC_PROPERTIES = ['delivery_mode', 'priority', 'timestamp']

/** Its message never quotes a value, because a URI holds a password. */
class ShovelError extends Error {}

/** A property list. Every option has to be read: one that Warren does not know might change where messages go. */
class Options {
  readonly #name: string
  readonly #unread: Map<string, ErlangTerm>

  constructor(name: string, term: ErlangTerm = []) {
    const properties = propertiesOf(term)
    if (properties === undefined) throw new ShovelError(`${name} must be a list of {name, value}`)
    this.#name = name
    this.#unread = new Map(properties)
  }

  take(name: string): ErlangTerm | undefined {
    const value = this.#unread.get(name)
    this.#unread.delete(name)
    return value
  }

  text(name: string): string | undefined {
    const value = this.take(name)
    return value === undefined ? undefined : shortString(value, `${name} in ${this.#name}`)
  }

  flag(name: string): boolean {
    const value = this.take(name) ?? 'false'
    if (value !== 'true' && value !== 'false') throw new ShovelError(`${name} in ${this.#name} must be true or false`)
    return value === 'true'
  }

  list(name: string): readonly ErlangTerm[] {
    const value = this.take(name) ?? []
    if (!isList(value)) throw new ShovelError(`${name} in ${this.#name} must be a list`)
    return value
  }

  table(name: string): FieldTable {
    return tableOf(this.list(name))
  }

  /** Returns `result` if no option is left. */
  finish<T>(result: T): T {
    if (this.#unread.size > 0)
      throw new ShovelError(`unsupported options in ${this.#name}: ${[...this.#unread.keys()].join(', ')}`)
    return result
  }
}

export function staticShovelsOf(setting: ErlangSetting | undefined, problems: string[]): readonly StaticShovel[] {
  if (setting === undefined) return []
  const shovels = propertiesOf(setting.value)
  if (shovels === undefined)
    problems.push(`${setting.place}: rabbitmq_shovel.shovels must be a list of {name, options}`)
  return [...new Map(shovels)].flatMap(([name, term]) => {
    try {
      return [staticShovel(name, new Options('the shovel', term))]
    } catch (error) {
      if (!(error instanceof ShovelError)) throw error
      problems.push(`${setting.place}: static shovel ${name}: ${error.message}`)
      return []
    }
  })
}

function staticShovel(name: string, shovel: Options): StaticShovel {
  const legacySource = shovel.take('sources')
  const source = new Options('source', legacySource ?? shovel.take('source'))
  const destination = new Options('destination', shovel.take('destinations') ?? shovel.take('destination'))
  // The old format has only addresses and declarations at each end, and the other options at the top.
  const [consuming, publishing] = legacySource === undefined ? [source, destination] : [shovel, shovel]
  const [sourceProtocol, destinationProtocol] = [source.text('protocol'), destination.text('protocol')]
  const target = destinationProtocol === 'amqp10' ? amqp10Target(destination) : basicTarget(publishing)
  // The dynamic shovel with the same meaning, so that both kinds are validated and read in one way.
  const parameter = withoutUndefined({
    'src-protocol': sourceProtocol,
    'src-uri': addressesOf(source),
    ...(sourceProtocol === 'amqp10' ? { 'src-address': linkAddress(source, 'source') } : basicOrigin(consuming)),
    'src-prefetch-count': scalar(consuming.take('prefetch_count')),
    'src-delete-after': scalar(consuming.take('delete_after')),
    'dest-protocol': destinationProtocol,
    'dest-uri': addressesOf(destination),
    ...target.keys,
    'dest-add-forward-headers': publishing.flag('add_forward_headers'),
    'dest-add-timestamp-header': publishing.flag('add_timestamp_header'),
    'ack-mode': shovel.text('ack_mode')?.replace('_', '-'),
    'reconnect-delay': scalar(shovel.take('reconnect_delay')),
  })
  const [fault] = shovelFaults(name, parameter, () => undefined)
  if (fault !== undefined) throw new ShovelError(fault.reason.replace(/\/\/\S*@/g, '//'))
  const read = readShovel(parameter)
  const fixedHeaders = target.headers === undefined ? {} : { headers: tableOf(target.headers) }
  // An AMQP 1.0 end leaves its declarations unread, which refuses them.
  const declarationsOf = (end: Options, protocol: string | undefined): readonly Declaration[] =>
    protocol === 'amqp10' ? [] : end.list('declarations').map(declaration)
  const settings = {
    ...read,
    destination: { ...read.destination, properties: { ...read.destination.properties, ...fixedHeaders } },
    static: {
      sourceDeclarations: declarationsOf(source, sourceProtocol),
      destinationDeclarations: declarationsOf(destination, destinationProtocol),
      consumerArguments: consuming.table('consumer_args'),
    },
  }
  for (const options of [source, destination]) options.finish(undefined)
  return shovel.finish({ name, settings })
}

type Keys = Readonly<Record<string, Json | undefined>>
type Target = { readonly keys: Keys; readonly headers?: ErlangTerm | undefined }

function basicOrigin(consuming: Options): Keys {
  const queue = consuming.text('queue')
  if (queue === undefined) throw new ShovelError('the source needs a queue')
  return { 'src-queue': queue, 'src-predeclared': true }
}

function basicTarget(publishing: Options): Target {
  const fields = new Options('publish_fields', publishing.take('publish_fields'))
  const { headers, ...properties } = Object.fromEntries(
    propertiesOf(publishing.list('publish_properties')) ?? [['', '']],
  )
  const keys = {
    'dest-exchange': fields.text('exchange'),
    'dest-exchange-key': fields.text('routing_key'),
    'dest-publish-properties': Object.fromEntries(
      Object.entries(properties).map(([key, value]) => [key, property(key, value)]),
    ),
  }
  return fields.finish({ keys, headers })
}

function amqp10Target(destination: Options): Target {
  const mapOf = (name: string): Json =>
    Object.fromEntries(
      destination.list(name).map((entry) => {
        const [key, value] = tupleOf(entry) ?? []
        const isFlag = value === 'true' || value === 'false'
        const simple = typeof value === 'number' ? value : isFlag ? value === 'true' : textOf(value)
        if (simple === undefined) throw new ShovelError(`${name} must be a list of {name, string, number or boolean}`)
        return [shortString(key, `a name in ${name}`), simple]
      }),
    )
  const keys = {
    'dest-address': linkAddress(destination, 'target'),
    'dest-properties': mapOf('properties'),
    'dest-application-properties': mapOf('application_properties'),
    'dest-message-annotations': mapOf('message_annotations'),
  }
  return { keys }
}

function linkAddress(end: Options, terminus: 'source' | 'target'): string {
  const address = textOf(end.take(`${terminus}_address`))
  if (address === undefined) throw new ShovelError(`the protocol amqp10 needs a ${terminus}_address`)
  return address
}

function addressesOf(end: Options): readonly string[] {
  const single = end.take('broker')
  return [...end.list('uris'), ...end.list('brokers'), ...(single === undefined ? [] : [single])].map(
    (uri) => textOf(uri) ?? '',
  )
}

/** `'queue.declare'` or `{'queue.declare', [{queue, <<"q">>}, durable]}`, with the defaults of the Erlang client. */
function declaration(term: ErlangTerm): Declaration {
  const [kind, given] = tupleOf(term) ?? [term]
  const method = new Options(`the declaration ${textOf(kind)}`, given)
  const text = (name: string): string => method.text(name) ?? ''
  const common = () => ({ noWait: false, arguments: method.table('arguments') })
  const flags = () => ({
    passive: method.flag('passive'),
    durable: method.flag('durable'),
    autoDelete: method.flag('auto_delete'),
  })
  method.take('nowait') // The shovel always waits for the answer.
  switch (kind) {
    case 'queue.declare':
      return method.finish({ kind, queue: text('queue'), ...flags(), exclusive: method.flag('exclusive'), ...common() })
    case 'exchange.declare': {
      const type = method.text('type') ?? 'direct'
      return method.finish({
        kind,
        exchange: text('exchange'),
        type,
        ...flags(),
        internal: method.flag('internal'),
        ...common(),
      })
    }
    case 'queue.bind':
      return method.finish({
        kind,
        queue: text('queue'),
        exchange: text('exchange'),
        routingKey: text('routing_key'),
        ...common(),
      })
    case 'exchange.bind':
      return method.finish({
        kind,
        source: text('source'),
        destination: text('destination'),
        routingKey: text('routing_key'),
        ...common(),
      })
    default:
      throw new ShovelError('a declaration must be queue.declare, queue.bind, exchange.declare or exchange.bind')
  }
}

/** `[{<<"x-message-ttl">>, long, 60000}]` */
function tableOf(term: ErlangTerm | undefined): FieldTable {
  if (!isList(term)) throw new ShovelError('arguments and headers must be a list of {name, type, value}')
  return term.map((entry) => {
    const [name, type, value] = tupleOf(entry) ?? []
    return { name: shortString(name, 'the name of an argument or header'), value: fieldValue(type, value) }
  })
}

function fieldValue(type: ErlangTerm | undefined, value: ErlangTerm | undefined): FieldValue {
  const text = textOf(value)
  if ((type === 'longstr' || type === 'binary') && text !== undefined) return { type: 'longstr', value: text }
  if (type === 'bool' && (value === 'true' || value === 'false')) return { type, value: value === 'true' }
  if ((type === 'double' || type === 'float') && typeof value === 'number') return { type: 'double', value }
  if (type === 'table') return { type, value: tableOf(value) }
  if (type === 'void') return { type }
  if (type === 'array' && isList(value))
    return { type, value: value.map((item) => fieldValue(tupleOf(item)?.[0], tupleOf(item)?.[1])) }
  const integer = /^-?\d+$/.test(text ?? '') ? BigInt(text ?? '') : undefined
  if (integer !== undefined && INTEGER_TYPES.includes(String(type)) && BigInt.asIntN(64, integer) === integer)
    return { type: 'long', value: typeof value === 'number' ? value : integer }
  throw new ShovelError('an argument or header has an unsupported type, or a value that does not fit its type')
}

function property(name: string, value: ErlangTerm): Json {
  if (!NUMERIC_PROPERTIES.includes(name)) return shortString(value, `${name} in publish_properties`)
  const max = name === 'timestamp' ? Number.MAX_SAFE_INTEGER : 255
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max) return value
  throw new ShovelError(`${name} in publish_properties must be an integer from 0 to ${max}`)
}

function shortString(term: ErlangTerm | undefined, subject: string): string {
  const text = textOf(term)
  if (text?.isWellFormed() && Buffer.byteLength(text) <= SHORT_STRING_BYTES_MAX) return text
  throw new ShovelError(`${subject} must be a string of at most ${SHORT_STRING_BYTES_MAX} bytes`)
}

/** A number, or an atom such as `queue_length` in the spelling of a dynamic shovel. */
function scalar(term: ErlangTerm | undefined): Json | undefined {
  if (typeof term === 'object') return null
  return typeof term === 'string' ? term.replace('_', '-') : term
}

function withoutUndefined(fields: Readonly<Record<string, Json | undefined>>): { readonly [name: string]: Json } {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  )
}
