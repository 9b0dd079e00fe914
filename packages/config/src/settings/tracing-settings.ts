/**
 * The OTLP exporter for the spans of traced queues: OpenTelemetry's variables, and a key for each. These variables are
 * often set for a whole machine, so an invalid value causes a warning and never prevents the start.
 */

import { type OutgoingTls, outgoingTlsOf, outgoingTlsSettings } from '../tls/outgoing-tls.ts'
import type { TlsDependencies } from '../tls/tls-options.ts'
import { optional, single, type ValuesOf } from '../values/setting.ts'
import { text } from '../values/setting-type.ts'

const TIMEOUT_MS = 10_000
const DIGITS = /^\d{1,7}$/
/** `name=value`, the value percent-encoded. */
const PAIR = /^\s*([^=\s]+)\s*=\s*(.*?)\s*$/

export const TRACING_SETTINGS = {
  otlpEndpoint: optional({
    key: 'otlp.endpoint',
    type: text('a URL', 'http://localhost:4318'),
    defaultText: 'none; no spans are sent',
    text: 'Base URL of the OpenTelemetry collector that receives the spans of traced queues by OTLP over HTTP. `/v1/traces` is appended.',
    environment: ['OTEL_EXPORTER_OTLP_ENDPOINT'],
  }),
  otlpTracesEndpoint: optional({
    key: 'otlp.traces_endpoint',
    type: text('a URL', 'https://collector.example.org/v1/traces'),
    defaultText: 'derived from otlp.endpoint',
    text: 'Full URL for traces. Nothing is appended.',
    environment: ['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'],
  }),
  otlpProtocol: single({
    key: 'otlp.protocol',
    type: text('http/protobuf or http/json', 'http/json'),
    default: 'http/protobuf',
    text: 'Encoding of the spans: `http/protobuf` or `http/json`.',
    environment: ['OTEL_EXPORTER_OTLP_TRACES_PROTOCOL', 'OTEL_EXPORTER_OTLP_PROTOCOL'],
  }),
  otlpHeaders: optional({
    key: 'otlp.headers',
    type: text('name=value, separated by commas', 'authorization=Basic%20c2VjcmV0'),
    text: 'HTTP headers for the collector, as `name=value` pairs separated by commas, with percent-encoded values.',
    environment: ['OTEL_EXPORTER_OTLP_TRACES_HEADERS', 'OTEL_EXPORTER_OTLP_HEADERS'],
    isSecret: true,
  }),
  otlpTimeout: single({
    key: 'otlp.timeout',
    type: text('a number of milliseconds', '5000'),
    default: String(TIMEOUT_MS),
    text: 'Timeout of a request to the collector.',
    environment: ['OTEL_EXPORTER_OTLP_TRACES_TIMEOUT', 'OTEL_EXPORTER_OTLP_TIMEOUT'],
  }),
  otlpServiceName: optional({
    key: 'otlp.service_name',
    type: text('a name', 'orders-broker'),
    defaultText: 'service.name in the resource attributes, or else `warren`',
    text: 'Service name of the spans. The node name is in `service.instance.id`.',
    environment: ['OTEL_SERVICE_NAME'],
  }),
  otlpResourceAttributes: optional({
    key: 'otlp.resource_attributes',
    type: text('name=value, separated by commas', 'deployment.environment.name=production'),
    text: 'Resource attributes of all spans, in the same format as the headers.',
    environment: ['OTEL_RESOURCE_ATTRIBUTES'],
  }),
  otlpDisabled: single({
    key: 'otlp.disabled',
    type: text('true or false', 'true'),
    default: 'false',
    text: 'With `true`, no spans are sent, even if a collector is configured.',
    environment: ['OTEL_SDK_DISABLED'],
  }),
  ...outgoingTlsSettings('otlpTls', 'otlp.ssl_options'),
}

export interface TracingConfig {
  readonly address: string
  /** The address without credentials and query, for logs. */
  readonly shownAddress: string
  readonly isJson: boolean
  readonly headers: Readonly<Record<string, string>>
  readonly timeoutMs: number
  /** Includes `service.name`. */
  readonly attributes: Readonly<Record<string, string>>
  readonly tls: OutgoingTls
}

/** Returns undefined if no valid collector address is configured. */
export function tracingOf(
  values: ValuesOf<typeof TRACING_SETTINGS>,
  dependencies: TlsDependencies,
): TracingConfig | undefined {
  const { warnings } = dependencies
  const { otlpTracesEndpoint: own, otlpEndpoint: common, otlpProtocol: protocol, otlpTimeout: timeout } = values
  const address = own ?? (common && `${common.replace(/\/$/, '')}/v1/traces`)
  if (address === undefined || values.otlpDisabled.toLowerCase() === 'true') return undefined
  const url = URL.parse(address)
  if (url === null || !/^https?:$/.test(url.protocol)) {
    warnings.push(`traces: ${JSON.stringify(own ?? common)} does not begin with http:// or https://; no spans are sent`)
    return undefined
  }
  if (protocol !== 'http/protobuf' && protocol !== 'http/json') {
    const port = protocol === 'grpc' ? '; collectors usually receive it on port 4318' : ''
    warnings.push(`traces: the protocol ${JSON.stringify(protocol)} is not supported; using http/protobuf${port}`)
  }
  if (!DIGITS.test(timeout) || Number(timeout) === 0) {
    warnings.push(`traces: the timeout ${JSON.stringify(timeout)} is not a number of milliseconds; using ${TIMEOUT_MS}`)
  }
  const attributes = pairsOf('resource attributes', values.otlpResourceAttributes, warnings)
  return Object.freeze({
    address,
    shownAddress: `${url.origin}${url.pathname}`,
    isJson: protocol === 'http/json',
    headers: pairsOf('headers', values.otlpHeaders, warnings),
    timeoutMs: (DIGITS.test(timeout) && Number(timeout)) || TIMEOUT_MS,
    attributes: { 'service.name': 'warren', ...attributes, ...named(values.otlpServiceName) },
    tls: outgoingTlsOf('otlpTls', 'otlp.ssl_options', values, dependencies),
  })
}

function named(name: string | undefined): Readonly<Record<string, string>> {
  return name === undefined ? {} : { 'service.name': name }
}

/** Returns the well-formed pairs. A warning never shows a value, which may be secret. */
function pairsOf(what: string, list: string | undefined, warnings: string[]): Readonly<Record<string, string>> {
  const pairs = new Map<string, string>()
  for (const part of (list ?? '').split(',')) {
    if (part.trim() === '') continue
    const [, name, encoded] = PAIR.exec(part) ?? []
    const value = encoded === undefined ? undefined : decoded(encoded)
    if (name === undefined || value === undefined) warnings.push(`traces: one of the ${what} is not name=value`)
    else pairs.set(name, value)
  }
  return Object.freeze(Object.fromEntries(pairs))
}

function decoded(value: string): string | undefined {
  try {
    return decodeURIComponent(value)
  } catch {
    return undefined // Malformed percent-encoding.
  }
}
