// The addresses of common providers of chat models. They name no model, because models are retired.
// services/docs/assistant/models.md says which of them were checked, and when.

export const CHAT_PRESETS = [
  { name: "OpenAI", url: "https://api.openai.com/v1" },
  { name: "Anthropic", url: "https://api.anthropic.com/v1" },
  { name: "Google Gemini", url: "https://generativelanguage.googleapis.com/v1beta/openai" },
  { name: "Azure OpenAI", url: "https://<resource>.openai.azure.com/openai/v1" },
  { name: "Mistral", url: "https://api.mistral.ai/v1" },
  { name: "DeepSeek", url: "https://api.deepseek.com" },
  { name: "Qwen", url: "https://<workspace>.<region>.maas.aliyuncs.com/compatible-mode/v1" },
  { name: "OpenRouter", url: "https://openrouter.ai/api/v1" },
  { name: "llama.cpp", url: "http://127.0.0.1:8091/v1" },
  { name: "Ollama", url: "http://127.0.0.1:11434/v1" },
];
