/** Reads the body of a collector's successful response (`ExportTraceServiceResponse`), which may still reject spans. */
import protobuf from 'protobufjs/minimal.js'

export interface PartialSuccess {
  readonly rejectedSpans: number
  readonly errorMessage: string
}

const FULL_SUCCESS: PartialSuccess = { rejectedSpans: 0, errorMessage: '' }
/** Field number and wire type. */
const PARTIAL_SUCCESS_TAG = (1 << 3) | 2
const REJECTED_SPANS_TAG = (1 << 3) | 0
const ERROR_MESSAGE_TAG = (2 << 3) | 2

/** A body that cannot be read reports no rejection: the status has said that the spans were accepted. */
export function readPartialSuccess(body: Buffer, isJson: boolean): PartialSuccess {
  try {
    return isJson ? fromJson(body) : fromProtobuf(body)
  } catch {
    return FULL_SUCCESS
  }
}

/** JSON writes a 64-bit integer as a string or as a number. */
function fromJson(body: Buffer): PartialSuccess {
  const { partialSuccess } = JSON.parse(body.toString()) as { readonly partialSuccess?: Partial<PartialSuccess> }
  return {
    rejectedSpans: Number(partialSuccess?.rejectedSpans) || 0,
    errorMessage: String(partialSuccess?.errorMessage ?? ''),
  }
}

function fromProtobuf(body: Buffer): PartialSuccess {
  let { rejectedSpans, errorMessage } = FULL_SUCCESS
  readFields(body, PARTIAL_SUCCESS_TAG, (response) => {
    const partial = response.bytes()
    readFields(partial, REJECTED_SPANS_TAG, (reader) => {
      rejectedSpans = reader.int32()
    })
    readFields(partial, ERROR_MESSAGE_TAG, (reader) => {
      errorMessage = reader.string()
    })
  })
  return { rejectedSpans, errorMessage }
}

function readFields(message: Uint8Array, wantedTag: number, read: (reader: protobuf.Reader) => void): void {
  const reader = protobuf.Reader.create(message)
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (tag === wantedTag) read(reader)
    else reader.skipType(tag & 7)
  }
}
