"""Tests the methods of the API against the real server."""

import pytest

from frontdesk import Api, Refused, schema


async def test_fields_travel_in_body_query_and_path(frontdesk):
    password = frontdesk.passwords["administrator"]
    sign_in = schema.SignInRequest(email="supervisor@demo.example", password=password)
    supervisor = Api(frontdesk.url, (await Api(frontdesk.url).call(sign_in)).token)
    scopes = [schema.ApiKeyScope.CONFIGURE]
    created = await supervisor.call(schema.CreateApiKeyRequest(bot="Robin", scopes=scopes))
    bot = Api(frontdesk.url, created.api_key)

    current = await bot.call(schema.GetConfigurationRequest())
    known = await bot.call(schema.GetConfigurationRequest(known_version=current.version))
    assert current.json and not known.json

    await supervisor.call(schema.RevokeApiKeyRequest(key_id=created.key.id))
    assert not (await supervisor.call(schema.ListApiKeysRequest())).keys


async def test_refusal_has_its_code(frontdesk):
    with pytest.raises(Refused) as refusal:
        await Api(frontdesk.url).call(schema.ListQueuesRequest())
    assert refusal.value.code == schema.ErrorCode.UNAUTHENTICATED
