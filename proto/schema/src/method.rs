//! Each method of the API has its own request type, so that type also names the method.

/// The request of a method with a single answer.
pub trait UnaryRequest: prost::Message + Default + 'static {
    /// The method's gRPC path, such as `/frontdesk.v1.AuthService/SignIn`.
    const PATH: &str;
    /// The answer of a call that succeeds.
    type Answer: prost::Message + Default + 'static;
}

/// The request of a method that answers with a stream.
pub trait StreamRequest: prost::Message + Default + 'static {
    /// The method's gRPC path.
    const PATH: &str;
    /// One message of the stream.
    type Answer: prost::Message + Default + 'static;
}
