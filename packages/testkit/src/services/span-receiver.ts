// An OpenTelemetry collector for tests. It decodes the spans that it receives and sends a configurable response.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import protobuf from 'protobufjs'

/** The part of opentelemetry-proto's `ExportTraceServiceRequest` that a broker's spans use. */
const { root } = protobuf.parse(`syntax = "proto3";
  message Request { repeated ResourceSpans resourceSpans = 1; }
  message ResourceSpans { Resource resource = 1; repeated ScopeSpans scopeSpans = 2; }
  message Resource { repeated KeyValue attributes = 1; }
  message ScopeSpans { Scope scope = 1; repeated Span spans = 2; }
  message Scope { string name = 1; string version = 2; }
  message Span {
    bytes traceId = 1; bytes spanId = 2; string traceState = 3; bytes parentSpanId = 4; string name = 5; int32 kind = 6;
    fixed64 startTimeUnixNano = 7; fixed64 endTimeUnixNano = 8; repeated KeyValue attributes = 9; Status status = 15;
  }
  message Status { string message = 2; int32 code = 3; }
  message KeyValue { string key = 1; AnyValue value = 2; }
  message AnyValue { oneof value { string stringValue = 1; bool boolValue = 2; int64 intValue = 3; ArrayValue arrayValue = 5; } }
  message ArrayValue { repeated AnyValue values = 1; }`)

type Plain = { readonly [name: string]: unknown }

interface ReceivedSpan {
  readonly traceId: string
  readonly spanId: string
  readonly parentSpanId: string
  readonly name: string
  readonly kind: number
  readonly startMs: number
  readonly endMs: number
  readonly attributes: Plain
  readonly status: Plain | undefined
  /** The attributes of the sending service. */
  readonly service: Plain
}

export class SpanReceiver {
  readonly spans: ReceivedSpan[] = []
  readonly requests: IncomingMessage[] = []
  /** The status of the responses. With undefined the collector never responds. */
  status: number | undefined = 200
  /** Body of the responses. */
  body: string | Uint8Array = ''
  readonly #server: Server

  private constructor() {
    this.#server = createServer((request, response) => {
      const parts: Buffer[] = []
      request.on('data', (part: Buffer) => parts.push(part))
      request.on('end', () => {
        this.requests.push(request)
        if (this.status === undefined) return
        if (this.status === 200) this.#read(Buffer.concat(parts), request.headers['content-type'] ?? '')
        response.writeHead(this.status).end(this.body)
      })
    })
  }

  static async open(): Promise<SpanReceiver> {
    const receiver = new SpanReceiver()
    receiver.#server.listen(0, '127.0.0.1')
    await once(receiver.#server, 'listening')
    return receiver
  }

  get address(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** The spans as `node name outcome`, ordered by start time. */
  told(): readonly string[] {
    const inOrder = this.spans.toSorted((a, b) => a.startMs - b.startMs || a.endMs - b.endMs)
    return inOrder.map(({ service, name, attributes }) => {
      const outcome = attributes['warren.outcome']
      return `${String(service['service.instance.id'])} ${name}${outcome === undefined ? '' : ` ${String(outcome)}`}`
    })
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  #read(body: Buffer, type: string): void {
    const request = type === 'application/json' ? (JSON.parse(body.toString()) as Plain) : decoded(body)
    for (const one of list(request['resourceSpans'])) {
      const service = pairs((one['resource'] as Plain)['attributes'])
      for (const span of list(one['scopeSpans']).flatMap((scope) => list(scope['spans']))) {
        this.spans.push({
          traceId: String(span['traceId']),
          spanId: String(span['spanId']),
          parentSpanId: String(span['parentSpanId'] ?? ''),
          name: String(span['name']),
          kind: Number(span['kind']),
          startMs: milliseconds(span['startTimeUnixNano']),
          endMs: milliseconds(span['endTimeUnixNano']),
          attributes: pairs(span['attributes']),
          status: span['status'] as Plain | undefined,
          service,
        })
      }
    }
  }
}

/** Decodes a protobuf request into the shape of the JSON encoding. */
function decoded(body: Buffer): Plain {
  const type = root.lookupType('Request')
  const plain = type.toObject(type.decode(body), { longs: String, bytes: String, arrays: true })
  return JSON.parse(JSON.stringify(plain), (name, value: unknown) =>
    /^(?:traceId|spanId|parentSpanId)$/.test(name) ? Buffer.from(String(value), 'base64').toString('hex') : value,
  ) as Plain
}

/** Exact to the microsecond. */
function milliseconds(nanoseconds: unknown): number {
  return Math.round(Number(nanoseconds) / 1e3) / 1e3
}

function list(value: unknown): readonly Plain[] {
  return (value ?? []) as readonly Plain[]
}

function pairs(attributes: unknown): Plain {
  return Object.fromEntries(list(attributes).map(({ key, value }) => [key, plainValue(value as Plain)]))
}

function plainValue(value: Plain): unknown {
  const array = value['arrayValue'] as Plain | undefined
  if (array !== undefined) return list(array['values']).map(plainValue)
  return 'intValue' in value ? Number(value['intValue']) : (value['stringValue'] ?? value['boolValue'])
}
