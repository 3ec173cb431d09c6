/**
 * The decoders with which the client checks external JSON. A page can use them for its own stored
 * data. A value that is null or has the wrong type counts as absent.
 *
 * @module @frontdesk/client/decode
 */

export { decodeServerBatch, decodeToken } from "./generated/decoders.js";
export {
  type Decoded,
  type Decoder,
  decodeBool,
  decodeDouble,
  decodeEnumName,
  decodeId,
  decodeJson,
  decodeObject,
  decodeString,
  listDecoder,
  mapDecoder,
  messageDecoder,
} from "./wire/decoder.js";
