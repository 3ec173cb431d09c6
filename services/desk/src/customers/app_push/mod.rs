//! A site's credentials for APNs and FCM, and the sign-out of a customer's devices. No answer of the
//! API has a private key. The courier sends the pushes.

pub(crate) mod access_kind;
mod credentials;

use crate::customers::records::resolve_customer_id;
use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use credentials::{
    invalid_apns_key_error, parse_apns_key, parse_apple_id, parse_bundle_id, parse_service_account,
};
use frontdesk_core::format::DataFormat;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::VisitorId;
use frontdesk_desk_core::customers::app_push::{
    ApnsCredentials, AppDevice, FcmCredentials, PushPlatform,
};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_rpc::app_pushes::{parse_device, parse_platform};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1;
use frontdesk_rpc::check_format_is_active;
use serde_json::json;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(get_app_push);
    handlers.add(connect_apns);
    handlers.add(connect_fcm);
    handlers.add(disconnect_app_push);
    handlers.add(set_app_push_text);
    handlers.add(test_app_push);
    handlers.add(delete_customer_devices);
}

async fn get_app_push(
    call: ApiCall,
    _: v1::GetAppPushRequest,
) -> Result<v1::AppPushStatus, DeskError> {
    read_status(&call).await
}

async fn read_status(call: &ApiCall) -> Result<v1::AppPushStatus, DeskError> {
    let store = &call.desk.store;
    let site = store.find_site(call.site()).await?.ok_or(DeskError::NotFound("site"))?;
    let settings = site.value.app_push;
    let mut status = v1::AppPushStatus {
        apns: settings.apns.map(|apns| v1::ApnsConnection {
            signing_key_id: apns.key_id,
            team_id: apns.team_id,
            bundle_id: apns.bundle_id,
        }),
        fcm: settings.fcm.map(|fcm| v1::FcmConnection {
            project_id: fcm.project_id,
            client_email: fcm.client_email,
        }),
        hides_text: settings.hides_text,
        ..Default::default()
    };

    for (platform, count) in store.count_devices(call.site()).await? {
        match platform {
            PushPlatform::Apns | PushPlatform::ApnsSandbox => status.apns_device_count += count,
            PushPlatform::Fcm => status.fcm_device_count += count,
        }
    }
    Ok(status)
}

async fn connect_apns(
    call: ApiCall,
    request: v1::ConnectApnsRequest,
) -> Result<v1::AppPushStatus, DeskError> {
    let key_id = parse_apple_id("signing_key_id", &request.signing_key_id)?;
    let team_id = parse_apple_id("team_id", &request.team_id)?;
    let bundle_id = parse_bundle_id(&request.bundle_id)?;
    let mut new_key = None;
    if !request.private_key.trim().is_empty() {
        let key = parse_apns_key(&request.private_key)?;
        let context = PushPlatform::Apns.encryption_context(call.site());
        new_key = Some(call.desk.store.encrypt_secret(&context, &key));
    }

    let change = call.desk.change_site_outside_document(call.site(), |config| {
        let stored_key = config.app_push.apns.take().map(|stored| stored.encrypted_key);
        config.app_push.apns = Some(ApnsCredentials {
            key_id: key_id.clone(),
            team_id: team_id.clone(),
            bundle_id: bundle_id.clone(),
            encrypted_key: new_key.clone().or(stored_key).ok_or_else(invalid_apns_key_error)?,
            saved_at: call.author.at,
        });
        let details = json!({ "key_id": key_id, "team_id": team_id, "bundle_id": bundle_id });
        Ok(((), call.audit_entry("apns", details)?))
    });
    change.await?;

    forget_failures(&call, PushPlatform::Apns).await?;
    read_status(&call).await
}

async fn connect_fcm(
    call: ApiCall,
    request: v1::ConnectFcmRequest,
) -> Result<v1::AppPushStatus, DeskError> {
    let (account, key) = parse_service_account(&request.service_account)?;
    let context = PushPlatform::Fcm.encryption_context(call.site());
    let credentials = FcmCredentials {
        project_id: account.project_id,
        client_email: account.client_email,
        key_id: account.private_key_id,
        encrypted_key: call.desk.store.encrypt_secret(&context, &key),
        saved_at: call.author.at,
    };

    let change = call.desk.change_site_outside_document(call.site(), |config| {
        config.app_push.fcm = Some(credentials.clone());
        Ok(((), call.audit_entry("fcm", json!({ "project_id": credentials.project_id }))?))
    });
    change.await?;

    forget_failures(&call, PushPlatform::Fcm).await?;
    read_status(&call).await
}

async fn forget_failures(call: &ApiCall, platform: PushPlatform) -> Result<(), DeskError> {
    let subject = HealthSubject::of_site(call.site(), HealthKind::AppPush, platform.into());
    Ok(call.desk.store.remove_health_entry(&subject).await?)
}

async fn disconnect_app_push(
    call: ApiCall,
    request: v1::DisconnectAppPushRequest,
) -> Result<v1::AppPushStatus, DeskError> {
    let platform = parse_platform(request.platform())?;
    let change = call.desk.change_site_outside_document(call.site(), |config| {
        let service = match platform {
            PushPlatform::Apns | PushPlatform::ApnsSandbox => {
                config.app_push.apns = None;
                "apns"
            }
            PushPlatform::Fcm => {
                config.app_push.fcm = None;
                "fcm"
            }
        };
        Ok(((), call.audit_entry(service, json!({}))?))
    });
    change.await?;
    read_status(&call).await
}

async fn set_app_push_text(
    call: ApiCall,
    request: v1::SetAppPushTextRequest,
) -> Result<v1::AppPushStatus, DeskError> {
    let change = call.desk.change_site_outside_document(call.site(), |config| {
        config.app_push.hides_text = request.hides_text;
        Ok(((), call.audit_entry(call.site(), json!({ "hides_text": request.hides_text }))?))
    });
    change.await?;
    read_status(&call).await
}

async fn test_app_push(
    call: ApiCall,
    request: v1::TestAppPushRequest,
) -> Result<v1::TestAppPushResponse, DeskError> {
    check_format_is_active(DataFormat::SECOND)?;
    let token = request.device_token.trim();
    let device = parse_device(request.platform(), "device_token", token, &request.language)?;

    let error = call.courier.app_pushes.send_test_app_push(call.site(), device).await?;
    Ok(v1::TestAppPushResponse { error: error.unwrap_or_default() })
}

async fn delete_customer_devices(
    call: ApiCall,
    request: v1::DeleteCustomerDevicesRequest,
) -> Result<v1::DeleteCustomerDevicesResponse, DeskError> {
    let store = &call.desk.store;
    let visitors = list_visitors_of_customer(&call, &request.customer_id).await?;
    let devices = list_devices(&call, &visitors).await?;
    let deleted_count = devices.len() as u32;
    call.audit(visitors[0], json!({ "devices": deleted_count })).await?;

    for &visitor in &visitors {
        store.sign_out_devices_of(call.site(), visitor, call.author.at).await?;
    }
    clear_badges(&call, devices).await;
    Ok(v1::DeleteCustomerDevicesResponse { deleted_count })
}

/// The named visitor comes first. A customer who has only registered a device has no record.
pub(crate) async fn list_visitors_of_customer(
    call: &ApiCall,
    customer_id: &str,
) -> Result<Vec<VisitorId>, DeskError> {
    let store = &call.desk.store;
    let named = resolve_customer_id(store, call.site(), customer_id).await?;
    let mut visitors = vec![named];
    if let Some(record) = store.find_customer(call.site(), named).await? {
        visitors.extend(record.visitors.into_iter().filter(|visitor| *visitor != named));
    }
    Ok(visitors)
}

pub(crate) async fn list_devices(
    call: &ApiCall,
    visitors: &[VisitorId],
) -> Result<Vec<AppDevice>, DeskError> {
    let stored = call.desk.store.list_devices(call.site(), visitors).await?;
    Ok(stored.into_iter().map(|stored| stored.device).collect())
}

/// No later push could lower the badges of deleted devices. A failure must not undo the deletion.
pub(crate) async fn clear_badges(call: &ApiCall, devices: Vec<AppDevice>) {
    if devices.is_empty() {
        return;
    }
    if let Err(error) = call.courier.app_pushes.clear_badges(call.site(), devices).await {
        tracing::debug!(%error, "failed to clear the badges of deleted devices, they keep their number");
    }
}
