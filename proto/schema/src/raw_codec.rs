//! Batches as the bytes that they are on the wire, for either end of a gRPC stream that
//! decodes them where those of its other transports are decoded.

use bytes::{Buf as _, BufMut as _, Bytes};
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};

/// Messages as they are; with tonic's own buffers by default.
#[derive(Debug, Clone, Copy, Default)]
pub struct RawCodec {
    buffer_settings: BufferSettings,
}

impl RawCodec {
    /// With other buffers than tonic's: what a stream keeps between messages, and when
    /// it hands bytes on.
    pub const fn with_buffer_settings(buffer_settings: BufferSettings) -> Self {
        Self { buffer_settings }
    }
}

impl Codec for RawCodec {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        *self
    }

    fn decoder(&mut self) -> Self {
        *self
    }
}

impl Encoder for RawCodec {
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, item: Bytes, buf: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buf.put(item);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        self.buffer_settings
    }
}

impl Decoder for RawCodec {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buf: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buf.copy_to_bytes(buf.remaining())))
    }

    fn buffer_settings(&self) -> BufferSettings {
        self.buffer_settings
    }
}
