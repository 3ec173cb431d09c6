//! The methods of the public API, with the HTTP routes and the rules that the schema declares.

use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_proto::FILE_DESCRIPTOR_SET;
use frontdesk_proto::v1::{CallRules, Callers, McpToolOption};
use prost_reflect::{DescriptorPool, DynamicMessage, FieldDescriptor, MethodDescriptor};
use std::sync::LazyLock;
use tonic::codegen::http::Method;

/// A method that exists over gRPC and over HTTP.
#[derive(Debug, Clone)]
pub struct ApiMethod {
    /// Its name, its request and its answer.
    pub descriptor: MethodDescriptor,
    /// Such as `/frontdesk.v1.AuthService/SignIn`.
    pub grpc_path: String,
    /// POST and PATCH have a body. GET and DELETE have query parameters.
    pub verb: Method,
    /// Such as `/v1/webhooks/{name}:test`.
    pub http_path: String,
    /// The allowed callers, and the cost of a call.
    pub rules: CallRules,
    /// The action of `rules.audit`.
    pub audit_action: Option<AuditAction>,
    /// Set if MCP clients may call it too.
    pub mcp_tool: Option<McpToolOption>,
}

/// A method is declared incompletely. The text names it.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub struct SchemaError(pub String);

/// The services that exist only over gRPC. Visitors may call them, or their requests are streams,
/// so the gateway has code of its own for them and their checks.
pub const GRPC_ONLY_SERVICES: [&str; 3] = ["AttachmentService", "ChatService", "RelayService"];

/// The paths of all methods whose request or answer is a stream.
pub fn grpc_stream_paths() -> &'static [String] {
    static PATHS: LazyLock<Vec<String>> = LazyLock::new(|| {
        let mut paths = Vec::new();
        let Some(any_method) = api_methods().unwrap_or_default().first() else { return paths };
        for service in any_method.descriptor.parent_pool().services() {
            let streams =
                service.methods().filter(|m| m.is_client_streaming() || m.is_server_streaming());
            paths.extend(streams.map(|m| format!("/{}/{}", service.full_name(), m.name())));
        }
        paths
    });
    &PATHS
}

/// All methods except those of `GRPC_ONLY_SERVICES`.
pub fn api_methods() -> Result<&'static [ApiMethod], SchemaError> {
    static METHODS: LazyLock<Result<Vec<ApiMethod>, SchemaError>> = LazyLock::new(|| {
        let pool = DescriptorPool::decode(FILE_DESCRIPTOR_SET);
        read_methods(&pool.map_err(|error| SchemaError(error.to_string()))?)
    });
    METHODS.as_deref().map_err(Clone::clone)
}

fn read_methods(pool: &DescriptorPool) -> Result<Vec<ApiMethod>, SchemaError> {
    let mut methods = Vec::new();
    for service in pool.services().filter(|service| !GRPC_ONLY_SERVICES.contains(&service.name())) {
        for method in service.methods() {
            let describe = |problem| SchemaError(format!("{} {problem}", method.full_name()));
            methods.push(ApiMethod::read(&method).map_err(describe)?);
        }
    }
    Ok(methods)
}

impl ApiMethod {
    fn read(descriptor: &MethodDescriptor) -> Result<Self, &'static str> {
        let rules = read_option(descriptor, "frontdesk.v1.rules")
            .and_then(|rules| rules.transcode_to::<CallRules>().ok())
            .filter(|rules| rules.callers() != Callers::Unspecified)
            .ok_or("needs `option (rules)` with `callers`")?;
        let route = read_option(descriptor, "google.api.http");
        let route = route.ok_or("needs `option (google.api.http)`")?;
        let pattern = route.fields().find(|(field, _)| field.containing_oneof().is_some());
        let (verb, path) = pattern.ok_or("needs an HTTP path")?;
        let audit_action = rules.audit.as_ref().map(|audit| audit.action.parse()).transpose();
        let mcp_tool = read_option(descriptor, "frontdesk.v1.mcp_tool");
        let service = descriptor.parent_service();
        let method = Self {
            descriptor: descriptor.clone(),
            grpc_path: format!("/{}/{}", service.full_name(), descriptor.name()),
            verb: verb.name().to_uppercase().parse().map_err(|_| "has an unknown HTTP verb")?,
            http_path: path.as_str().unwrap_or_default().to_owned(),
            audit_action: audit_action.map_err(|_| "has a malformed audit action")?,
            mcp_tool: mcp_tool.and_then(|tool| tool.transcode_to().ok()),
            rules,
        };

        let body = route.get_field_by_name("body");
        if method.has_body() != body.is_some_and(|body| body.as_str() == Some("*")) {
            return Err("needs `body: \"*\"` with POST and PATCH, and no body otherwise");
        }
        method.check_named_fields()?;
        Ok(method)
    }

    fn check_named_fields(&self) -> Result<(), &'static str> {
        if self.path_fields().count() != self.http_path.matches('{').count() {
            return Err("has a parameter in its path that is not a field of its request");
        }
        let mut details = self.rules.audit.iter().flat_map(|audit| &audit.details);
        if details.any(|name| self.descriptor.input().get_field_by_name(name).is_none()) {
            return Err("has an audit detail that is not a field of its request");
        }
        if self
            .tool_arguments()
            .any(|name| self.descriptor.input().get_field_by_name(name).is_none())
        {
            return Err("has an argument of its tool that is not a field of its request");
        }
        Ok(())
    }

    /// The names of the request's fields that an MCP client may set.
    pub fn tool_arguments(&self) -> impl Iterator<Item = &str> {
        let names =
            self.mcp_tool.iter().flat_map(|tool| tool.required.iter().chain(&tool.optional));
        names.map(String::as_str)
    }

    /// Whether an HTTP request has its fields in a JSON body.
    pub fn has_body(&self) -> bool {
        [Method::POST, Method::PATCH].contains(&self.verb)
    }

    /// The fields of the request that are parameters in the HTTP path.
    pub fn path_fields(&self) -> impl Iterator<Item = FieldDescriptor> {
        let names = self.http_path.split(['{', '}']).skip(1).step_by(2);
        names.filter_map(|name| self.descriptor.input().get_field_by_name(name))
    }
}

fn read_option(method: &MethodDescriptor, name: &str) -> Option<DynamicMessage> {
    let option = method.parent_pool().get_extension_by_name(name)?;
    let options = method.options();
    options.has_extension(&option).then(|| options.get_extension(&option).as_message().cloned())?
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn read_method_with(options: &str) -> Result<(), String> {
        let folder = tempfile::tempdir().unwrap();
        let schema = format!(
            r#"syntax = "proto3"; package frontdesk.v1;
            import "frontdesk/v1/access.proto"; import "google/api/annotations.proto";
            message Note {{ string id = 1; }}
            service Notes {{ rpc Get(Note) returns (Note) {{ {options} }} }}"#
        );
        fs::write(folder.path().join("notes.proto"), schema).unwrap();
        let schema_folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../proto");
        let folders = [folder.path(), schema_folder.as_ref()];
        let mut compiler = protox::Compiler::new(folders).unwrap();
        compiler.include_imports(true).open_file("notes.proto").unwrap();
        let pool = DescriptorPool::decode(compiler.encode_file_descriptor_set().as_slice());
        read_methods(&pool.unwrap()).map(drop).map_err(|error| error.0)
    }

    #[test]
    fn incomplete_method_is_rejected_by_name() {
        let route = r#"option (google.api.http) = {get: "/v1/notes/{id}"};"#;
        let rules = "option (rules) = {callers: CALLERS_STAFF};";
        let complete = format!("{route} {rules}");
        assert_eq!(read_method_with(&complete), Ok(()));

        let audited = r#"STAFF, audit: {action: "read", details: ["text"]}"#;
        for (options, problem) in [
            (route.to_owned(), "callers"),
            (complete.replace("callers: CALLERS_STAFF", "cross_origin: true"), "callers"),
            (rules.to_owned(), "google.api.http"),
            (complete.replace("get", "post"), "body"),
            (complete.replace("{id}", "{name}"), "path"),
            (complete.replace("STAFF", audited), "audit detail"),
            (format!(r#"{complete} option (mcp_tool) = {{required: ["text"]}};"#), "its tool"),
        ] {
            let error = read_method_with(&options).unwrap_err();
            assert!(
                error.starts_with("frontdesk.v1.Notes.Get") && error.contains(problem),
                "{error}"
            );
        }
    }
}
